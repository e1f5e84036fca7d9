package mirror;

import static harness.Scenario.shared;
import static harness.Scene.first;

import harness.Cluster;
import harness.Records;
import harness.Release;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Sources with older releases of Kafka, and ZooKeeper. */
public final class OldSourceScenarios {
    public static final List<Scenario> ALL = List.of(
            shared("old source: from Kafka 2.8, records and groups are copied", scene -> migrate(scene, Release.V2_8)),
            shared(
                    "old source: from Kafka 2.8, records in the formats 0 and 1 are copied",
                    OldSourceScenarios::oldFormats),
            shared("old source: from Kafka 3.9, records and groups are copied", scene -> migrate(scene, Release.V3_9)));

    private OldSourceScenarios() {}

    private static void migrate(Scene scene, Release release) throws Exception {
        Cluster source = scene.cluster("old", release, 1, Map.of());
        String topic = source.topics.create(scene.name("orders"), 2);
        source.records.write(topic, 100);
        try (var producer = source.records.producer("transactional.id=" + scene.id, "compression.type=zstd")) {
            producer.initTransactions();
            for (Wait.Step end : List.<Wait.Step>of(producer::abortTransaction, producer::commitTransaction)) {
                producer.beginTransaction();
                producer.send(Records.unique(first(topic), 20)).get();
                end.run();
            }
        }
        String group = scene.name("billing");
        source.groups.commit(group, first(topic), 50);
        Mirror mirror = Mirror.of(scene, "west", source, scene.west).start();
        mirror.copies.awaitExact(topic);
        mirror.copies.awaitGroup(group, topic);
        mirror.closeSource(topic).role("Primary").start().status.awaitOpen();
        mirror.copies.expectGroup(group, topic);
    }

    /** The broker converts what it gets to the topic's format. Kafka 4 doesn't know that setting. */
    private static void oldFormats(Scene scene) throws Exception {
        Cluster source = scene.cluster("old", Release.V2_8, 1, Map.of());
        List<String> topics = new ArrayList<>();
        for (String format : List.of("0.9.0", "0.10.2")) {
            String topic = source.topics.create(scene.name(format), 1, "message.format.version=" + format);
            for (String compression : List.of("gzip", "none", "snappy", "lz4")) {
                source.records.write(
                        first(topic), 20, 100, "enable.idempotence=false", "compression.type=" + compression);
            }
            // The first fetch begins in the middle of a compressed batch.
            source.topics.deleteBefore(first(topic), 5);
            topics.add(topic);
        }
        Mirror.of(scene, "west", source, scene.west).start().copies.awaitExact(topics.toArray(String[]::new));
    }
}
