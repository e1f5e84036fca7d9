package mirror;

import static harness.Scenario.shared;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import harness.Report;
import harness.Row;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/** Switches, failovers and drills. */
public final class RoleScenarios {
    public static final List<Scenario> ALL = List.of(
            shared("roles: the offsets of source connectors survive a switch", RoleScenarios::connectOffsets),
            shared(
                    "roles: a former primary lists all records that only it has, and waits for a decision",
                    RoleScenarios::divergence),
            shared(
                    "roles: a topic that is hidden for a moment after a switch isn't copied twice",
                    RoleScenarios::hiddenAfterSwitch),
            shared("roles: mirrors that name different topics don't switch", RoleScenarios::differentTopics),
            shared("roles: two pairs between the same clusters switch independently", RoleScenarios::twoPairs),
            shared("roles: by default, a move waits until the source rejects writes", RoleScenarios::slowProducer),
            shared("roles: a record of a drill is reported", RoleScenarios::drill));

    /** More than a report lists. */
    private static final int MANY_TOPICS = 12;

    private RoleScenarios() {}

    private static void divergence(Scene scene) throws Exception {
        List<String> topics = new ArrayList<>();
        while (topics.size() < MANY_TOPICS) {
            topics.add(scene.topic("t%02d".formatted(topics.size()), 5));
        }
        Pair pair = Pair.of(scene).start();
        pair.west().copies.awaitExact(topics.toArray(String[]::new));
        failOverWithLoss(scene, pair, topics);
        pair.east().role("Standby").start().status.await("lists all topics", report -> {
            int listed = Report.matching(report.problems(), ": 3 records in 1 partition", "exist only here")
                    .size();
            return listed > 0 && listed + report.json().path("moreProblems").asInt() >= MANY_TOPICS;
        });
        decide(scene, pair.east(), topics.get(0), topics.get(1));
    }

    /** Each topic gets three records that west doesn't copy. */
    private static void failOverWithLoss(Scene scene, Pair pair, List<String> topics) throws Exception {
        pair.west().stop();
        Wait.Step reconnect = pair.west().cutOff(scene.east.brokers);
        for (String topic : topics) {
            scene.east.records.write(topic, 3);
        }
        pair.failOver();
        reconnect.run();
        pair.east().status.await("is replaced", report -> report.phase().equals("Replaced"));
    }

    private static void decide(Scene scene, Mirror east, String deleted, String kept) throws Exception {
        scene.west.records.write(kept, 10);
        scene.west.records.write(deleted, 10);
        scene.east.topics.delete(deleted);
        east.copies.awaitEqual(deleted);
        List<Row> expected = new ArrayList<>(scene.east.records.read(kept));
        expectEqual("the number of records before the decision", 8, expected.size());
        east.acknowledge();
        expected.addAll(scene.west.records.read(kept).subList(5, 15));
        east.copies.awaitRows(kept, List.of(expected));
        east.status.awaitGreen();
    }

    private static void hiddenAfterSwitch(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Pair pair = Pair.of(scene).start();
        pair.west().copies.awaitExact(topic);
        Pair.switchOver(pair.east(), pair.west());
        scene.west.records.write(topic, 100);
        Mirror east = pair.east();
        east.copies.awaitExact(topic);
        Wait.Step show = east.denyOnSource(ResourceType.TOPIC, topic, AclOperation.ALL);
        // A mirror that copies a newer topic has listed the topics since.
        String newer = scene.west.topics.create(scene.name("newer"), 1);
        scene.west.records.write(newer, 1);
        east.copies.awaitEqual(newer);
        show.run();
        scene.west.records.write(topic, 10);
        east.copies.awaitExact(topic);
    }

    private static void connectOffsets(Scene scene) throws Exception {
        String topic = scene.east.topics.create("__connect-" + scene.id + ".offset", 2, "cleanup.policy=compact");
        scene.east.records.write(topic, 10);

        Pair pair = Pair.of(scene).topics(topic).start();
        pair.west().copies.awaitExact(topic);
        pair.west().status.awaitGreen();

        Pair.switchOver(pair.east(), pair.west());
        scene.west.records.write(topic, 10);
        pair.east().copies.awaitExact(topic);
    }

    private static void differentTopics(Scene scene) throws Exception {
        String both = scene.topic("a", 10);
        String onlyWest = scene.topic("b", 10);
        Pair pair = Pair.of(scene).topics(both, onlyWest);
        pair.east().topics(both);
        pair.start().west().copies.awaitEqual(both, onlyWest);
        Pair.beginSwitch(pair.east(), pair.west());
        pair.west().status.expectNoTakeover();
        pair.west().status.awaitProblem("the two mirrors name different topics");
        pair.east().topics(both, onlyWest).start();
        pair.west().status.awaitOpen();
    }

    private static void twoPairs(Scene scene) throws Exception {
        List<Pair> pairs = new ArrayList<>();
        for (String end : List.of("a", "b")) {
            Pair pair = new Pair(
                    Mirror.of(scene, end + "-east", scene.west, scene.east),
                    Mirror.of(scene, end + "-west", scene.east, scene.west));
            pairs.add(pair.topics(scene.topic(end, 10)).start());
            pair.west().copies.awaitExact(scene.name(end));
        }
        Pair.switchOver(pairs.get(1).east(), pairs.get(1).west());
        scene.east.records.write(scene.name("a"), 10);
        scene.west.records.write(scene.name("b"), 10);
        pairs.get(0).west().copies.awaitExact(scene.name("a"));
        pairs.get(1).east().copies.awaitExact(scene.name("b"));
        expect(pairs.get(0).east().status.last().isOpen(), "the switch has closed the other pair's primary");
    }

    private static void slowProducer(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        mirror.role("Primary").start().status.expectClosed();
        mirror.status.awaitProblem(topic, "still accepts writes");

        scene.east.records.write(topic, 1);
        mirror.closeSource(topic).status.awaitOpen();
        mirror.copies.awaitEqual(topic);
        scene.west.records.write(topic, 1);
    }

    private static void drill(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        mirror.role("Primary")
                .set("spec.promotion.loss", "Drill")
                .start()
                .status
                .awaitOpen();
        scene.west.records.write(topic, 1);
        List<Row> expected = new ArrayList<>(scene.west.records.read(topic));
        scene.east.records.write(topic, 10);
        mirror.role("Standby")
                .set("spec.promotion.loss", "Refuse")
                .start()
                .status
                .awaitLoss(topic, "the mirror didn't write");
        expected.addAll(Row.from(scene.east.records.read(topic), 10));
        mirror.copies.awaitRows(topic, List.of(expected));
        scene.west.topics.delete(topic);
        mirror.copies.awaitEqual(topic);
        mirror.acknowledge();
        mirror.status.awaitGreen();
    }
}
