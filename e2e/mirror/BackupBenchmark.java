package mirror;

import static mirror.Wait.expectEqual;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** How fast a topic is saved and restored, beside Kafka's performance tools, and how much memory that takes. */
final class BackupBenchmark {
    private record Case(String name, String compression, int partitions) {}

    private static final List<Case> CASES = List.of(
            new Case("lz4", "lz4", 6), new Case("uncompressed", "none", 6), new Case("1000_partitions", "lz4", 1000));
    private static final int RECORDS = 1_000_000;

    private final World world;
    private final Cluster cluster;
    private final List<String> payloads;
    private int runs;

    BackupBenchmark(World world) throws Exception {
        this.world = world;
        cluster = new Cluster(world, "bench", Release.OPTIMISED, 1, Map.of()).launch();
        payloads = Stream.generate(new Payloads(new Random(1), 1000)::next)
                .limit(20_000)
                .map(String::new)
                .toList();
    }

    /** The smaller run also warms the broker up. */
    void run() throws Exception {
        cluster.awaitBrokers().createInternalTopics();
        for (Case one : CASES.stream().filter(it -> world.options.selects(it.name)).toList()) {
            measure(one, RECORDS / 10);
            measure(one, RECORDS);
        }
    }

    private void measure(Case one, int records) throws Exception {
        Scene scene = new Scene(world, ++runs);
        String topic = cluster.topics.create(scene.name("orders"), one.partitions);
        String name = one.name + "_" + records + "_";
        Path file = Files.write(world.options.work.resolve("payloads"), payloads);
        String produced = tool("ProducerPerformance --throughput -1 --payload-file " + file, one, topic, records);
        double producer = Double.parseDouble(produced.split(" ")[3]);
        // The last column leaves out the time for joining the group.
        double consumer = Double.parseDouble(tool("ConsumerPerformance", one, topic, records).replaceAll(".* ", ""));
        Benchmark.print(name + "producer", producer, "records/s");
        Benchmark.print(name + "consumer", consumer, "records/s");
        Bucket bucket = Bucket.s3(scene);
        BackupPods backup = BackupPods.backup(scene, cluster, bucket).set("interval", "1h");
        time(name + "backup", backup, it -> it.json().hasNonNull("completeUntil"), records, consumer);
        BackupPods restore = BackupPods.restore(scene, cluster, bucket).prefix("restored.");
        cluster.topics.create("restored." + topic, one.partitions);
        time(name + "restore", restore, it -> it.phase().equals("Succeeded"), records, producer);
        expectEqual("the restored records", (long) records, cluster.topics.size("restored." + topic));
        scene.close();
        cluster.topics.delete(topic);
        cluster.topics.delete("restored." + topic);
        Child.run("rm -r " + bucket.objects);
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

    /** From the start of the process to its report. */
    private static void time(String name, BackupPods pods, Predicate<Report> isDone, int records, double other)
            throws Exception {
        pods.start();
        long begun = System.nanoTime();
        pods.await("ends", isDone);
        double rate = records * 1e9 / (System.nanoTime() - begun);
        Benchmark.print(name, rate, "records/s");
        Benchmark.print(name + "_ratio", rate / other, "times");
        Benchmark.print(name + "_cpu", pods.process().cpuSeconds(), "s");
        Benchmark.print(name + "_memory_peak", pods.process().peakMebibytes(), "MiB");
        pods.kill();
    }
}
