package mirror;

import static harness.Wait.expect;

import harness.Cluster;
import harness.Records;
import harness.Release;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** Large backlogs, many brokers and many partitions. */
public final class SizeScenarios {
    public static final List<Scenario> ALL = List.of(
            Scenario.alone(
                    "size: a backlog that compresses well stays within the memory limit",
                    SizeScenarios::compressesWell),
            Scenario.alone("size: a backlog on nine brokers is copied without a problem", SizeScenarios::nineBrokers),
            Scenario.alone("size: thousands of partitions are copied", SizeScenarios::manyPartitions));

    /** The default limit of the mirror's pod. */
    private static final int MEBIBYTES = 256;

    private SizeScenarios() {}

    /** Creates a topic with a partition on each broker, and fills them. */
    private static String backlog(Cluster source, String name, int records, int size, String... settings)
            throws Exception {
        String topic = source.topics.createOn(
                name, source.brokers.stream().map(broker -> List.of(broker.id)).toList());
        for (TopicPartition partition : source.topics.partitions(topic)) {
            source.records.write(partition, records, size, settings);
        }
        return topic;
    }

    private static void expectWithinLimit(Scene scene, Mirror mirror) throws Exception {
        double peak = mirror.process().peakMebibytes();
        scene.notes.add("at most %.0f MiB".formatted(peak));
        expect(peak < MEBIBYTES, "the mirror has used %.0f MiB".formatted(peak));
    }

    private static void compressesWell(Scene scene) throws Exception {
        String topic =
                backlog(scene.east, scene.name("logs"), 3000, 50_000, "compression.type=zstd", "batch.size=1000000");
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        expectWithinLimit(scene, mirror);
    }

    private static void nineBrokers(Scene scene) throws Exception {
        Cluster source = scene.cluster("nine", Release.CURRENT, 9, Map.of("broker.session.timeout.ms", "60000"));
        String topic = backlog(source, scene.name("logs"), 200, 100_000);
        Mirror mirror = Mirror.of(scene, "west", source, scene.west).start();
        mirror.copies.awaitExact(topic);
        mirror.status.expectNever();
        expectWithinLimit(scene, mirror);
    }

    private static void manyPartitions(Scene scene) throws Exception {
        Cluster source = scene.cluster("source", Release.OPTIMISED, 1, Map.of());
        Cluster target = scene.cluster("target", Release.OPTIMISED, 1, Map.of());
        int count = scene.world.options.size(2_000, 10_000);
        List<TopicPartition> partitions = createPartitions(source, scene.name("t"), count);
        source.records.write(partitions.size(), index -> Records.unique(partitions.get(index), 20), "batch.size=200");
        Mirror mirror = Mirror.of(scene, "west", source, target).start();
        Wait.until("each partition has a record", Wait.patience.multipliedBy(3), () -> {
            var ends = target.topics.offsets(partitions, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
            expect(!ends.containsValue(0L), "some are empty");
        });
        mirror.copies.awaitExact(
                partitions.stream().map(TopicPartition::topic).distinct().toArray(String[]::new));
        expectWithinLimit(scene, mirror);
    }

    /** Creates `count` partitions in 20 topics. */
    static List<TopicPartition> createPartitions(Cluster cluster, String prefix, int count) throws Exception {
        List<TopicPartition> partitions = new ArrayList<>();
        for (int number = 0; number < 20; number++) {
            partitions.addAll(cluster.topics.partitions(cluster.topics.create(prefix + number, count / 20)));
        }
        return partitions;
    }
}
