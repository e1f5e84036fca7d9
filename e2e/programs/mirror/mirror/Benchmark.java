package mirror;

import harness.Child;
import harness.Cluster;
import harness.Figures;
import harness.Listener;
import harness.Network;
import harness.Payloads;
import harness.Release;
import harness.World;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** How fast the mirror and Kafka's MirrorMaker 2 copy a backlog. Prints a line `name value unit` for each figure. */
public final class Benchmark {
    /** `sendBuffer` is `socket.send.buffer.bytes` of the source. `prefix` begins the names of the figures. */
    private record Case(String name, String prefix, String compression, Listener listener, int sendBuffer) {}

    private static final int DEFAULT_BUFFER = 102_400;
    private static final List<Case> CASES = List.of(
            new Case("lz4_nearby", "", "lz4", Listener.MTLS, DEFAULT_BUFFER),
            new Case("uncompressed_nearby", "uncompressed_", "none", Listener.MTLS, DEFAULT_BUFFER),
            new Case("lz4_80ms_default_buffer", "80ms_", "lz4", Listener.DISTANT, DEFAULT_BUFFER),
            new Case("lz4_80ms_tuned_buffer", "80ms_tuned_", "lz4", Listener.DISTANT, -1));
    private static final String MANY_PARTITIONS = "10000_partitions";
    private static final int RECORDS = 300_000;
    private static final int SIZE = 1000;
    private static final int PARTITIONS = 6;
    private static final int ROUND_TRIP_MILLIS = 80;

    private final World world;
    private final Payloads payloads = new Payloads(new Random(1), SIZE);
    private Cluster target;
    private int runs;

    public Benchmark(World world) {
        this.world = world;
    }

    public void run() throws Exception {
        if (CASES.stream().anyMatch(test -> test.listener == Listener.DISTANT && world.options.selects(test.name))) {
            Network.addDistance(world.options.delay, ROUND_TRIP_MILLIS, world.options.work.resolve("delay.log"));
        }
        target = new Cluster(world, "target", Release.OPTIMISED, 1, Map.of())
                .launch()
                .awaitBrokers();
        for (int buffer : List.of(DEFAULT_BUFFER, -1)) {
            compareAll(
                    buffer,
                    CASES.stream()
                            .filter(test -> test.sendBuffer == buffer && world.options.selects(test.name))
                            .toList());
        }
        if (world.options.selects(MANY_PARTITIONS)) {
            manyPartitions();
        }
    }

    private Cluster source(int sendBuffer) throws Exception {
        var settings = Map.of("socket.send.buffer.bytes", Integer.toString(sendBuffer));
        return new Cluster(world, "source-" + ++runs, Release.OPTIMISED, 1, settings)
                .launch()
                .awaitBrokers();
    }

    private void compareAll(int sendBuffer, List<Case> cases) throws Exception {
        if (cases.isEmpty()) {
            return;
        }
        Cluster source = source(sendBuffer);
        for (Case one : cases) {
            String topic = source.topics.create(one.name, PARTITIONS);
            fill(source, source.topics.partitions(topic), "compression.type=" + one.compression, "batch.size=131072");
            compare(one, source, topic);
            source.topics.delete(topic);
        }
        source.discard();
    }

    private void fill(Cluster source, List<TopicPartition> partitions, String... settings) throws Exception {
        source.records.write(
                RECORDS,
                index -> {
                    TopicPartition partition = partitions.get(index % partitions.size());
                    return new ProducerRecord<>(partition.topic(), partition.partition(), null, payloads.next());
                },
                settings);
    }

    /** Before each engine, the brokers are warmed up in the same way. */
    private void compare(Case one, Cluster source, String topic) throws Exception {
        List<TopicPartition> partitions = source.topics.partitions(topic);
        WarmUp.run(source, target, partitions, one.compression);
        Copying builtIn = builtIn(source, one.listener, topic, partitions);
        print("mirror_" + one.prefix, builtIn);
        target.topics.delete(topic);
        WarmUp.run(source, target, partitions, one.compression);
        Child process = MirrorMaker.start(source, one.listener, target, topic, one.compression);
        Copying mirrorMaker = Copying.measure(process, target, partitions, RECORDS);
        print("mirror_maker_" + one.prefix, mirrorMaker);
        Figures.print("mirror_" + one.prefix + "ratio", mirrorMaker.seconds() / builtIn.seconds(), "times");
        target.topics.delete(topic);

        WarmUp.run(source, target, partitions, one.compression);
        Mirror mirror = mirror(source, one.listener, topic)
                .withMirrorMaker(1, one.listener, MirrorMaker.JVM)
                .start();
        Copying supervised = Copying.measure(mirror.workers.process(0), target, partitions, RECORDS);
        mirror.kill();
        print("mirror_on_worker_" + one.prefix, supervised);
        Figures.print(
                "mirror_on_worker_" + one.prefix + "ratio", mirrorMaker.seconds() / supervised.seconds(), "times");
        target.topics.delete(topic);
    }

    private Mirror mirror(Cluster source, Listener listener, String pattern) throws Exception {
        String id = "s%02d".formatted(++runs);
        return new Mirror(id, id, source, target).from(source, listener).topics(pattern);
    }

    private Copying builtIn(Cluster source, Listener listener, String pattern, List<TopicPartition> partitions)
            throws Exception {
        Mirror mirror = mirror(source, listener, pattern).start();
        return Copying.measure(mirror.process(), target, partitions, RECORDS);
    }

    private void manyPartitions() throws Exception {
        Cluster source = source(DEFAULT_BUFFER);
        List<TopicPartition> partitions = SizeScenarios.createPartitions(source, "many-", 10_000);
        fill(source, partitions, "compression.type=lz4", "linger.ms=2000", "buffer.memory=" + (512 << 20));
        print("mirror_" + MANY_PARTITIONS + "_", builtIn(source, Listener.MTLS, "many-*", partitions));
    }

    private static void print(String prefix, Copying copying) {
        double rate = RECORDS / copying.seconds();
        Figures.print(prefix + "copied", rate, "records/s");
        Figures.print(prefix + "copied_bytes", rate * SIZE / 1024 / 1024, "MiB/s");
        Figures.print(prefix + "cpu", copying.cpuSeconds(), "s");
        Figures.print(prefix + "cpu_per_million_records", copying.cpuSeconds() * 1e6 / RECORDS, "s");
        Figures.print(prefix + "memory_peak", copying.peakMebibytes(), "MiB");
    }
}
