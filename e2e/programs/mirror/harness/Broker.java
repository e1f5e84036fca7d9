package harness;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/** The process and the files of one broker. */
public final class Broker {
    public final int id;
    public final Path folder;
    private final Cluster cluster;
    private final Map<Listener, Integer> ports = new EnumMap<>(Listener.class);
    private Child process;

    Broker(Cluster cluster, int id) throws IOException {
        this.cluster = cluster;
        this.id = id;
        folder = Files.createDirectories(cluster.folder.resolve("broker-" + id));
        for (Listener listener : Listener.values()) {
            ports.put(listener, Network.freePort());
        }
    }

    public int port(Listener listener) {
        return ports.get(listener);
    }

    String address(Listener listener) {
        return listener.host() + ":" + port(listener);
    }

    /** Writes the settings, and formats the storage. */
    public void prepare(Properties settings, String clusterId) throws Exception {
        try (var file = Files.newBufferedWriter(settingsFile())) {
            settings.store(file, null);
        }
        if (!cluster.release.needsZooKeeper()) {
            format(clusterId);
        }
    }

    /** Calls Kafka's tool in this JVM, which saves seconds for each broker. */
    private void format(String clusterId) throws ReflectiveOperationException {
        String[] arguments = {
            "format", "--cluster-id", clusterId, "--config", settingsFile().toString()
        };
        var tool = Class.forName("kafka.tools.StorageTool").getMethod("execute", String[].class, PrintStream.class);
        Wait.expectEqual(
                "the status of kafka-storage",
                0,
                tool.invoke(null, arguments, new PrintStream(OutputStream.nullOutputStream())));
    }

    private Path settingsFile() {
        return folder.resolve("server.properties");
    }

    public void start() throws IOException {
        if (process != null && process.isAlive()) {
            return;
        }
        List<String> arguments = new ArrayList<>(cluster.release.jvmOptions());
        arguments.addAll(List.of("kafka.Kafka", settingsFile().toString()));
        process = Child.java(cluster.release.classPath(cluster.world.options), arguments, folder.resolve("broker.log"));
    }

    void expectRunning() throws IOException {
        if (!process.isAlive()) {
            throw new IOException("a broker has ended; see " + folder.resolve("broker.log"));
        }
    }

    public void stop() throws InterruptedException {
        process.stop();
    }

    public double cpuSeconds() {
        return process.cpuSeconds();
    }

    public void kill() throws InterruptedException {
        process.kill();
    }
}
