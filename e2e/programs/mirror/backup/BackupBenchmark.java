package backup;

import static harness.Wait.expectEqual;

import harness.Child;
import harness.Cluster;
import harness.Figures;
import harness.Listener;
import harness.Network;
import harness.Payloads;
import harness.Records;
import harness.Release;
import harness.Report;
import harness.Scene;
import harness.Wait;
import harness.World;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.producer.ProducerRecord;

/** How fast a topic is saved and restored, beside Kafka's performance tools, and how much memory that takes. */
public final class BackupBenchmark {
    private record Case(String name, String compression, int partitions) {}

    /** A topic with records, and the records a second at which Kafka's tools have written and read it. */
    private record Load(
            Scene scene, Bucket bucket, String topic, int partitions, int records, double producer, double consumer) {}

    private static final List<Case> CASES = List.of(
            new Case("lz4", "lz4", 6), new Case("uncompressed", "none", 6), new Case("1000_partitions", "lz4", 1000));
    private static final int RECORDS = 1_000_000;
    private static final int SMALL_OBJECTS = 20_000;
    private static final int RECORDS_PER_OBJECT = 5;
    private static final int QUIET_PARTITIONS = 12;
    private static final int ROUND_TRIP_MILLIS = 40;
    /** A batch begins with its first offset and the length of the rest. */
    private static final int BATCH_PREFIX_BYTES = Long.BYTES + Integer.BYTES;

    private final World world;
    private final Cluster cluster;
    private final List<String> payloads;
    private int runs;

    public BackupBenchmark(World world) throws Exception {
        this.world = world;
        cluster = new Cluster(world, "bench", Release.OPTIMISED, 1, Map.of()).launch();
        payloads = Stream.generate(new Payloads(new Random(1), 1000)::next)
                .limit(20_000)
                .map(String::new)
                .toList();
    }

    /** The smaller run also warms the broker up. */
    public void run() throws Exception {
        cluster.awaitBrokers().createInternalTopics();
        for (Case one :
                CASES.stream().filter(it -> world.options.selects(it.name)).toList()) {
            measure(one, RECORDS / 10);
            measure(one, RECORDS);
        }
        if (world.options.selects("small_objects")) {
            measureSmallObjects();
        }
    }

    /** Quiet partitions get an object in each round. Their number is a multiple of those that a pod works on. */
    private void measureSmallObjects() throws Exception {
        Scene scene = new Scene(world, ++runs);
        String topic = cluster.topics.create(scene.name("quiet"), QUIET_PARTITIONS);
        int records = SMALL_OBJECTS * RECORDS_PER_OBJECT;
        cluster.records.write(
                records,
                index -> new ProducerRecord<>(
                        topic, index % QUIET_PARTITIONS, null, Records.bytes(payloads.get(index % payloads.size()))),
                "batch.size=0");

        Bucket bucket = Bucket.s3(scene);
        BackupPods.backup(scene, cluster, bucket)
                .set("interval", "1h")
                .start()
                .awaitSaved()
                .kill();
        for (Path object : bucket.segments(topic)) {
            split(object);
        }
        Figures.print("small_objects", bucket.segments(topic).size(), "objects");

        Network.addDistance(world.options.delay, ROUND_TRIP_MILLIS, world.options.work.resolve("delay.log"));
        String endpoint = bucket.storage().get("endpoint").replace("127.0.0.1", Network.DISTANT);
        var storage = bucket.storage(Map.of("endpoint", endpoint));

        Wait.patience = Duration.ofMinutes(10);
        double released = Double.NaN;
        if (world.options.released != null) {
            BackupPods pods =
                    BackupPods.restore(scene, cluster, bucket).storage(storage).prefix("released.");
            pods.binary(world.options.released);
            released = time("small_objects_released_restore", pods, BackupBenchmark::hasSucceeded, records, Double.NaN);
        }

        BackupPods pods =
                BackupPods.restore(scene, cluster, bucket).storage(storage).prefix("restored.");
        time("small_objects_restore", pods, BackupBenchmark::hasSucceeded, records, released);
        expectEqual("the restored records", (long) records, cluster.topics.size("restored." + topic));
        scene.close();
    }

    /** Replaces an object by those that many rounds would have written. Each of its batches has one record. */
    private static void split(Path object) throws Exception {
        ByteBuffer rest = ByteBuffer.wrap(Files.readAllBytes(object));
        Files.delete(object);

        while (rest.hasRemaining()) {
            int start = rest.position();
            long first = rest.getLong(start);
            int count = 0;
            for (; count < RECORDS_PER_OBJECT && rest.hasRemaining(); count++) {
                rest.position(rest.position() + BATCH_PREFIX_BYTES + rest.getInt(rest.position() + Long.BYTES));
            }

            byte[] content = Arrays.copyOfRange(rest.array(), start, rest.position());
            CRC32C checksum = new CRC32C();
            checksum.update(content);
            String name = "%020d.%d.%d.%08x.log".formatted(first, first + count, count, checksum.getValue());
            Files.write(object.resolveSibling(name), content);
        }
    }

    private static boolean hasSucceeded(Report report) {
        return report.phase().equals("Succeeded");
    }

    private void measure(Case one, int records) throws Exception {
        Scene scene = new Scene(world, ++runs);
        String topic = cluster.topics.create(scene.name("orders"), one.partitions);
        String name = one.name + "_" + records + "_";

        Path file = Files.write(world.options.work.resolve("payloads"), payloads);
        String produced = tool("ProducerPerformance --throughput -1 --payload-file " + file, one, topic, records);
        double producer = Double.parseDouble(produced.split(" ")[3]);
        // The last column leaves out the time for joining the group.
        double consumer = Double.parseDouble(
                tool("ConsumerPerformance", one, topic, records).replaceAll(".* ", ""));
        Figures.print(name + "producer", producer, "records/s");
        Figures.print(name + "consumer", consumer, "records/s");

        Bucket bucket = Bucket.s3WithTls(scene);
        var load = new Load(scene, bucket, topic, one.partitions, records, producer, consumer);
        saveAndRestore(name, load, bucket.storage());
        Child.run("rm -r " + bucket.objects);

        // Kafka's tools need no S3 server, and a real one doesn't share its cores with the pod.
        Path directory = Files.createDirectories(world.options.work.resolve(scene.name("directory")));
        saveAndRestore(name + "directory_", load, Map.of("url", directory.toString()));
        Child.run("rm -r " + directory);

        scene.close();
        cluster.topics.delete(topic);
    }

    private void saveAndRestore(String name, Load load, Map<String, String> storage) throws Exception {
        BackupPods backup = BackupPods.backup(load.scene, cluster, load.bucket).storage(storage);
        backup.set("interval", "1h");
        timeWithServers(name + "backup", backup, it -> it.json().hasNonNull("completeUntil"), load, load.consumer);

        String restored = cluster.topics.create(name + load.topic, load.partitions);
        BackupPods restore =
                BackupPods.restore(load.scene, cluster, load.bucket).storage(storage);
        timeWithServers(name + "restore", restore.prefix(name), BackupBenchmark::hasSucceeded, load, load.producer);
        expectEqual("the restored records", (long) load.records, cluster.topics.size(restored));
        cluster.topics.delete(restored);
    }

    /** Also prints the CPU time of the servers, and the ratio of a pod that needed none on the same cores. */
    private void timeWithServers(String name, BackupPods pods, Predicate<Report> isDone, Load load, double other)
            throws Exception {
        double serverBefore = load.bucket.cpuSeconds();
        double brokerBefore = cluster.broker(1).cpuSeconds();
        time(name, pods, isDone, load.records, other);

        double server = load.bucket.cpuSeconds() - serverBefore;
        double broker = cluster.broker(1).cpuSeconds() - brokerBefore;
        double shortestSeconds = (server + broker) / Runtime.getRuntime().availableProcessors();
        Figures.print(name + "_cpu_of_s3", server, "s");
        Figures.print(name + "_cpu_of_broker", broker, "s");
        Figures.print(name + "_ratio_limit", load.records / shortestSeconds / other, "times");
    }

    /** Returns the last line of the output. */
    private String tool(String line, Case one, String topic, int records) throws Exception {
        var settings = new HashMap<>(cluster.tlsClient(Listener.MTLS));
        settings.putAll(Map.of("compression.type", one.compression, "batch.size", "131072"));
        var lines = settings.entrySet().stream().map(Object::toString).toList();
        Path file = Files.write(world.options.work.resolve("client.properties"), lines);
        String options = " --bootstrap-server %s --command-config %s --topic %s --num-records %d"
                .formatted(settings.get("bootstrap.servers"), file, topic, records);
        return Child.tool(world.options, line + options).strip().replaceAll("(?s).*\n", "");
    }

    /** From the start of the process to its report. Returns the rate. `other` is the one to compare with, or NaN. */
    private static double time(String name, BackupPods pods, Predicate<Report> isDone, int records, double other)
            throws Exception {
        pods.start();
        long begun = System.nanoTime();
        pods.await("ends", isDone);
        double rate = records * 1e9 / (System.nanoTime() - begun);
        Figures.print(name, rate, "records/s");
        if (!Double.isNaN(other)) {
            Figures.print(name + "_ratio", rate / other, "times");
        }
        Figures.print(name + "_cpu", pods.process().cpuSeconds(), "s");
        Figures.print(name + "_memory_peak", pods.process().peakMebibytes(), "MiB");
        pods.kill();
        return rate;
    }
}
