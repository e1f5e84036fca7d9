package mirror;

import com.fasterxml.jackson.databind.ObjectMapper;
import harness.Child;
import harness.Cluster;
import harness.Listener;
import harness.Network;
import harness.Options;
import harness.Topics;
import harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/** The Connect workers of a mirror. They have the settings that the operator renders, with other addresses and files. */
final class Workers {
    private final Mirror mirror;
    private final Path tls;
    private final List<Integer> ports = new ArrayList<>();
    private final Map<Integer, Child> processes = new HashMap<>();
    private final List<String> jvm;

    Workers(Mirror mirror, int count, List<String> jvm) throws Exception {
        this.mirror = mirror;
        this.jvm = jvm;
        tls = mirror.folder.resolve("tls");
        Child.run("openssl pkcs12 -export -in %1$s/tls.pem -out %1$s/store.p12 -passout pass:productionkafka"
                .formatted(tls));
        Child.run("%s/bin/keytool -importcert -noprompt -file %2$s/ca.crt -keystore %2$s/store.p12 -storepass %3$s"
                .formatted(System.getProperty("java.home"), tls, "productionkafka"));
        while (ports.size() < count) {
            ports.add(Network.freePort());
        }
    }

    static String prefix(String mirror) {
        return "__productionkafka-mm2-" + mirror + "_";
    }

    /** What the mirror's pod is told about them. */
    Map<String, Object> settings(Listener listener) {
        Map<String, String> logins = new HashMap<>();
        login(mirror.source, listener).forEach((name, value) -> logins.put("source.cluster." + name, value));
        login(mirror.target, Listener.MTLS).forEach((name, value) -> logins.put("target.cluster." + name, value));
        var addresses = ports.stream().map(port -> Map.of("host", "localhost", "address", "127.0.0.1:" + port));
        return Map.of("workers", addresses.toList(), "tls", tls.toString(), "logins", logins);
    }

    private Map<String, String> login(Cluster cluster, Listener listener) {
        Map<String, String> login = new HashMap<>(cluster.tlsClient(listener));
        login.put("ssl.keystore.location", tls.resolve("tls.pem").toString());
        return login;
    }

    /** Starts those that don't run, and waits until they answer. */
    void start() throws Exception {
        Wait.until("the workers answer", () -> {
            for (int port : ports) {
                if (!processes.containsKey(port) || !processes.get(port).isAlive()) {
                    processes.put(port, launch(port));
                }
            }
            for (int port : ports) {
                get(port, "/health");
            }
        });
    }

    private Child launch(int port) throws Exception {
        Options options = mirror.target.world.options;
        Properties all = new Properties();
        try (var reader = Files.newBufferedReader(options.workerSettings)) {
            all.load(reader);
        }
        all.keySet().removeIf(name -> name.toString().matches("plugin.path|config.providers.*"));
        all.replaceAll((name, value) ->
                value.toString().replace("PREFIX", prefix(mirror.name)).replace("/etc/connect/tls", tls.toString()));
        all.putAll(Topics.parse("listeners=https://localhost:" + port, "rest.advertised.port=" + port));
        for (String client : List.of("", "producer.", "consumer.", "admin.")) {
            login(mirror.target, Listener.MTLS).forEach((name, value) -> all.put(client + name, value));
        }
        Path file = mirror.folder.resolve("worker-" + port + ".properties");
        try (var writer = Files.newBufferedWriter(file)) {
            all.store(writer, null);
        }
        List<String> arguments = new ArrayList<>(jvm);
        arguments.addAll(List.of("org.apache.kafka.connect.cli.ConnectDistributed", file.toString()));
        return Child.java(
                options.libraries.resolve("mirror-maker") + "/*",
                arguments,
                mirror.folder.resolve("worker-" + port + ".log"));
    }

    private String get(int port, String path) throws Exception {
        String curl = "curl -fsS -m 10 --noproxy * --cacert %1$s/ca.crt --cert %1$s/tls.pem https://localhost:%2$d%3$s";
        try {
            return Child.run(curl.formatted(tls, port, path));
        } catch (IOException notYet) {
            throw new AssertionError(notYet.getMessage());
        }
    }

    /** Waits until each worker runs a task. */
    void awaitTasks() throws Exception {
        Wait.until("each worker has a task", () -> {
            String status = get(ports.get(0), "/connectors/source/status");
            var busy = new HashSet<String>();
            for (var task : new ObjectMapper().readTree(status).path("tasks")) {
                Wait.expectEqual(
                        "the state of a task", "RUNNING", task.path("state").asText());
                busy.add(task.path("worker_id").asText());
            }
            Wait.expect(busy.size() == ports.size(), status);
        });
    }

    /** Does what the mirror's pod would do. A task that starts together with its worker can fail. */
    void restartFailedTasks() throws Exception {
        get(ports.get(0), "/connectors/source/restart?includeTasks=true&onlyFailed=true -X POST");
    }

    Child process(int number) {
        return processes.get(ports.get(number));
    }

    void kill() throws InterruptedException {
        for (Child process : processes.values()) {
            process.kill();
        }
    }
}
