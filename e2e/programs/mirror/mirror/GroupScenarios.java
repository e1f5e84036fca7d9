package mirror;

import static harness.Scenario.alone;
import static harness.Scenario.shared;
import static harness.Scene.first;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import com.fasterxml.jackson.databind.JsonNode;
import harness.Records;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/** A consumer group never skips a record, and reads none again after a planned switch. */
public final class GroupScenarios {
    public static final List<Scenario> ALL = List.of(
            alone(
                    "groups: after a planned switch, groups far behind read exactly their unread records",
                    GroupScenarios::farBehind),
            shared("groups: a group isn't put before the start of the copy", GroupScenarios::startMoved),
            shared("groups: a group that can't be read is a problem, and blocks a switch", GroupScenarios::unreadable),
            shared("groups: a position that a reader has moved on the standby is put back", GroupScenarios::movedHere),
            shared("groups: by default, all follow but one that has committed here", GroupScenarios::byDefault),
            shared("groups: by default, a missing ACL stops no record and is reported", GroupScenarios::withoutAcl),
            shared("groups: by default, they follow in both directions of a pair", GroupScenarios::wayBack),
            shared("groups: by default, a namesake on a former primary is left alone", GroupScenarios::namesake),
            alone("groups: by default, they also follow beside MirrorMaker", GroupScenarios::besideMirrorMaker));

    /** A mirror that commits seldom gets fewer transactions instead of more time. */
    private static final Duration LONGEST_HISTORY = Duration.ofSeconds(45);

    private GroupScenarios() {}

    /** Writes until the mirror has needed this many transactions. Returns the number of records. */
    private static long writeHistory(Scene scene, Mirror mirror, String topic, int transactions) throws Exception {
        mirror.status.awaitGreen();
        Instant end = Instant.now().plus(LONGEST_HISTORY);
        try (var producer = scene.east.records.producer("linger.ms=0")) {
            long records = 0;
            while (scene.west.topics.size(topic) < records + transactions
                    && Instant.now().isBefore(end)) {
                for (int count = 0; count < 4; count++, records++) {
                    producer.send(Records.unique(first(topic), 20));
                }
                Thread.sleep(40);
            }
        }
        mirror.copies.awaitExact(topic);
        long records = scene.east.topics.size(topic);
        scene.notes.add(records + " records in " + (scene.west.topics.size(topic) - records) + " transactions");
        return records;
    }

    private static void farBehind(Scene scene) throws Exception {
        String topic = scene.topic("orders", 0);
        Pair pair = Pair.of(scene).start();
        long records = writeHistory(scene, pair.west(), topic, 300);
        List<Long> positions = LongStream.rangeClosed(0, 12)
                .map(part -> records * part / 12)
                .boxed()
                .toList();
        for (long position : positions) {
            scene.east.groups.commit(scene.name("at-" + position), first(topic), position);
        }
        Pair.switchOver(pair.east(), pair.west());
        for (long position : positions) {
            pair.west().copies.expectGroup(scene.name("at-" + position), topic);
        }
    }

    private static void startMoved(Scene scene) throws Exception {
        String topic = scene.topic("orders", 0);
        String group = scene.name("billing");
        Mirror mirror = Mirror.of(scene).start();
        int middle = (int) writeHistory(scene, mirror, topic, 80) / 3;
        long exact = scene.west.records.read(topic).get(middle).offset();
        scene.west.topics.deleteBefore(first(topic), exact - 1);
        scene.east.groups.commit(group, first(topic), middle);
        Wait.until("the group can continue", () -> {
            long position = scene.west.groups.position(group, first(topic));
            expect(
                    position == exact || position == exact - 1,
                    "it is at " + position + ", the log begins at " + (exact - 1));
        });
    }

    private static void unreadable(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        String group = scene.name("billing");
        scene.east.groups.commit(group, first(topic), 50);
        Mirror mirror = Mirror.of(scene).groups(group);
        Wait.Step allow = mirror.denyOnSource(ResourceType.GROUP, group, AclOperation.DESCRIBE);
        mirror.start().status.awaitProblem(group, "GroupAuthorizationFailed");
        mirror.closeSource(topic).role("Primary").start().status.expectNoTakeover();
        allow.run();
        mirror.status.awaitOpen();
        mirror.copies.expectGroup(group, topic);
    }

    private static void movedHere(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        String group = scene.name("billing");
        scene.east.groups.commit(group, first(topic), 50);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        mirror.copies.awaitGroup(group, topic);
        scene.west.groups.commit(group, first(topic), scene.west.topics.size(topic));
        mirror.copies.awaitGroup(group, topic);
    }

    private static void byDefault(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        String billing = scene.name("billing");
        String moved = scene.name("moved");
        scene.east.groups.commit(billing, first(topic), 50);
        scene.east.groups.commit(moved, first(topic), 10);
        Mirror mirror = Mirror.of(scene).withoutGroups().describingAllGroups().start();
        mirror.copies.awaitExact(topic);
        mirror.copies.awaitGroup(billing, topic);
        mirror.copies.awaitGroup(moved, topic);

        scene.west.groups.commit(moved, first(topic), 90);
        mirror.start().status.awaitProblem(moved, "has committed offsets here itself");
        scene.east.groups.commit(moved, first(topic), 20);
        scene.east.groups.commit(billing, first(topic), 60);
        mirror.copies.awaitGroup(billing, topic);
        expectEqual("the offset of " + moved, 90L, scene.west.groups.position(moved, first(topic)));

        scene.west.admin.deleteConsumerGroups(List.of(moved)).all().get();
        mirror.copies.awaitGroup(moved, topic);
        mirror.status.awaitGreen();
    }

    private static void withoutAcl(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        String group = scene.name("billing");
        scene.east.groups.commit(group, first(topic), 50);
        Mirror mirror = Mirror.of(scene).withoutGroups().start();
        mirror.copies.awaitEqual(topic);
        mirror.status.awaitProblem("consumer groups may be missing", "GroupAuthorizationFailed");
        JsonNode report = mirror.status.last().json();
        expect(report.hasNonNull("blocksSwitch"), "a switch would lose the offsets");
        expectEqual(
                "the number of copied groups", 0, report.at("/copied/groups").asInt());

        mirror.describingAllGroups().copies.awaitGroup(group, topic);
        mirror.status.awaitGreen();
    }

    private static void wayBack(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        String group = scene.name("billing");
        scene.east.groups.commit(group, first(topic), 50);
        Pair pair = Pair.of(scene);
        pair.east().withoutGroups().describingAllGroups();
        pair.west().withoutGroups().describingAllGroups();
        pair.start().west().copies.awaitExact(topic);

        Pair.switchOver(pair.east(), pair.west());
        pair.west().copies.expectGroup(group, topic);
        scene.west.groups.commit(group, first(topic), 70);
        pair.east().copies.awaitGroup(group, topic);

        Pair.switchOver(pair.west(), pair.east());
        scene.east.groups.commit(group, first(topic), 90);
        pair.west().copies.awaitGroup(group, topic);
        pair.west().status.awaitGreen();
    }

    /** No mirror has ever moved the group, because it got its offsets on both sides after the switch. */
    private static void namesake(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        String group = scene.name("local");
        Pair pair = Pair.of(scene);
        pair.east().withoutGroups().describingAllGroups();
        pair.west().withoutGroups().describingAllGroups();
        pair.start().west().copies.awaitExact(topic);
        Pair.switchOver(pair.east(), pair.west());

        scene.east.groups.commit(group, first(topic), 10);
        scene.west.groups.commit(group, first(topic), 70);
        pair.east().status.awaitProblem(group, "has committed offsets here itself");
        expectEqual("the offset of " + group, 10L, scene.east.groups.position(group, first(topic)));
    }

    private static void besideMirrorMaker(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        String group = scene.name("billing");
        scene.east.groups.commit(group, first(topic), 50);
        Mirror mirror = Mirror.of(scene).withoutGroups().describingAllGroups();
        mirror.withMirrorMaker().start().copies.awaitExact(topic);
        mirror.copies.awaitGroup(group, topic);
    }
}
