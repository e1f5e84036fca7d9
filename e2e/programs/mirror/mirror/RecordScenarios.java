package mirror;

import static harness.Scenario.shared;
import static harness.Scene.first;
import static harness.Wait.expect;

import harness.Child;
import harness.Records;
import harness.Row;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/** Whatever the source has accepted arrives, once and in order. */
public final class RecordScenarios {
    public static final List<Scenario> ALL = List.of(
            shared(
                    "records: overlapping transactions that are aborted aren't copied",
                    RecordScenarios::overlappingAborts),
            shared(
                    "records: records below the size limit arrive, whatever comes before them",
                    RecordScenarios::sizeLimit),
            shared(
                    "records: a record of 10 MB arrives, and so do the other topics of its broker",
                    RecordScenarios::largeRecord),
            shared("records: the backlog of one topic doesn't delay another", RecordScenarios::backlog),
            shared(
                    "records: small batches with alternating compression arrive",
                    RecordScenarios::alternatingCompression),
            shared("records: a mirror that is killed during its first write continues", RecordScenarios::killedAtOnce),
            shared(
                    "records: a frozen process that was replaced copies nothing twice, and ends",
                    RecordScenarios::frozenProcess),
            shared("records: a tombstone that has expired during an outage is a loss", RecordScenarios::tombstone),
            shared("records: new topics and new partitions are copied", RecordScenarios::growth),
            shared(
                    "records: startAt Newest leaves out old records, but not those of later topics",
                    RecordScenarios::startAtNewest),
            shared("records: topicPrefix names the copies, and groups follow into them", RecordScenarios::topicPrefix));

    private RecordScenarios() {}

    private static void tombstone(Scene scene) throws Exception {
        String topic = scene.compactedTopic("table");
        Mirror mirror = Mirror.of(scene).start();
        mirror.status.awaitGreen();
        mirror.stop();

        scene.east.records.eraseFirstKey(topic);
        mirror.start().status.awaitLoss(topic, "delete.retention.ms");
        mirror.status.awaitProblem(topic, "may have keys here");
    }

    private static void overlappingAborts(Scene scene) throws Exception {
        String topic = scene.topic("orders", 5);
        try (var early = scene.east.records.producer("transactional.id=" + scene.name("early"));
                var late = scene.east.records.producer("transactional.id=" + scene.name("late"))) {
            for (var producer : List.of(early, late)) {
                producer.initTransactions();
                producer.beginTransaction();
                producer.send(Records.unique(first(topic), 20)).get();
            }
            late.abortTransaction();
            Wait.until("the marker is written", () -> expect(scene.east.topics.size(topic) == 8, "it isn't"));
            early.abortTransaction();
            early.beginTransaction();
            early.send(Records.unique(first(topic), 20));
            early.commitTransaction();
        }
        scene.east.records.write(topic, 5);
        Mirror.of(scene).start().copies.awaitExact(topic);
    }

    private static void sizeLimit(Scene scene) throws Exception {
        String large = scene.topic("large", 0);
        scene.east.records.write(first(large), 1, 400_000);
        scene.east.records.write(first(large), 1, 900_000);
        String small = scene.topic("small", 0, "max.message.bytes=20000");
        scene.east.records.write(first(small), 600, 1000);
        Mirror.of(scene).start().copies.awaitExact(large, small);
    }

    private static void largeRecord(Scene scene) throws Exception {
        String large = scene.east.topics.createOn(scene.name("a"), List.of(List.of(1)), "max.message.bytes=20000000");
        String other = scene.east.topics.createOn(scene.name("z"), List.of(List.of(1)));
        scene.east.records.write(first(large), 1, 10_000_000);
        scene.east.records.write(other, 10);
        Mirror.of(scene).start().copies.awaitExact(large, other);
    }

    /** A quota makes the backlog last, however fast the computer is. */
    private static void backlog(Scene scene) throws Exception {
        int records = 400;
        String busy = scene.east.topics.createOn(scene.name("a"), List.of(List.of(2)));
        String quiet = scene.east.topics.createOn(scene.name("z"), List.of(List.of(2)));
        scene.east.records.write(first(busy), records, 100_000);
        scene.east.records.write(quiet, 1);
        Mirror mirror = Mirror.of(scene);
        var user = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, mirror.user));
        var rate = new ClientQuotaAlteration.Op("consumer_byte_rate", 500_000.0);
        scene.east
                .admin
                .alterClientQuotas(List.of(new ClientQuotaAlteration(user, List.of(rate))))
                .all()
                .get();
        mirror.start().copies.awaitEqual(quiet);
        long copied = scene.west.topics.size(busy);
        expect(copied < records * 3 / 4, "the record waited for " + copied + " of " + records + " in the other topic");
    }

    private static void alternatingCompression(Scene scene) throws Exception {
        String topic = scene.east.topics.createOn(scene.name("mixed"), List.of(List.of(3)));
        try (var plain = scene.east.records.producer("linger.ms=0");
                var packed = scene.east.records.producer("linger.ms=0", "compression.type=lz4")) {
            for (int round = 0; round < 2000; round++) {
                var one = plain.send(Records.unique(first(topic), 50));
                packed.send(Records.unique(first(topic), 50)).get();
                one.get();
            }
        }
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        mirror.copies.expectNothingAborted(topic);
    }

    private static void killedAtOnce(Scene scene) throws Exception {
        String topic = scene.topic("orders", 0);
        scene.east.records.write(first(topic), 5000, 1000);
        scene.west.topics.create(topic, 1);
        Mirror mirror = Mirror.of(scene).start();
        long deadline = System.nanoTime() + Wait.patience.toNanos();
        while (scene.west.topics.size(topic) == 0 && System.nanoTime() < deadline) {
            Thread.sleep(5);
        }
        mirror.kill();
        mirror.start().copies.awaitExact(topic);
    }

    private static void frozenProcess(Scene scene) throws Exception {
        String topic = scene.east.topics.create(scene.name("orders"), 3);
        Wait.Step endLoad = scene.load(topic);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitGrowth(topic);
        Child frozen = mirror.abandon();
        frozen.signal("STOP");
        mirror.start().status.awaitGreen();
        frozen.signal("CONT");
        Wait.until("the replaced process ends", () -> expect(!frozen.isAlive(), "it runs"));
        endLoad.run();
        mirror.copies.awaitExact(topic);
    }

    private static void growth(Scene scene) throws Exception {
        String topic = scene.topic("old", 10);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        scene.east.topics.grow(topic, 3);
        scene.east.records.write(new TopicPartition(topic, 2), 10, 20);
        mirror.copies.awaitExact(topic, scene.topic("new", 10));
    }

    private static void startAtNewest(Scene scene) throws Exception {
        String topic = scene.topic("old", 100);
        Mirror mirror = Mirror.of(scene).set("spec.startAt", "Newest").start();
        mirror.status.awaitGreen();
        mirror.stop();
        scene.east.records.write(topic, 10);
        String later = scene.topic("later", 10);
        mirror.start().copies.awaitExact(later);
        mirror.copies.awaitRows(topic, List.of(Row.from(scene.east.records.read(topic), 100)));
    }

    private static void topicPrefix(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        String group = scene.name("billing");
        scene.east.groups.commit(group, first(topic), 40);
        Mirror mirror = Mirror.of(scene).set("spec.topicPrefix", "east.").start();
        mirror.copies.awaitExact(topic);
        mirror.copies.awaitGroup(group, topic);
        expect(!scene.west.topics.exists(topic), "there is a copy without the prefix");
    }
}
