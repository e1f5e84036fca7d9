package mirror;

import static mirror.Wait.expect;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A server of object storage with one bucket. It always has an endpoint and keys, so that no client looks for others. */
final class Bucket {
    enum Server {
        S3,
        AZURE,
        GCS
    }

    private static final String KEY = "bm90LWluLWFueS1zdGF0dXM=";
    private static final String CREATE_CONTAINER =
            """
            const [library, url, key] = process.argv.slice(1), azure = require(library);
            new azure.ContainerClient(url, new azure.StorageSharedKeyCredential('suite', key)).create();
            """;

    /** The S3 server keeps the objects of the backup as files below this. */
    final Path objects;
    /** Has the keys of the Secret as files. */
    final Path secret;

    private final Options options;
    private final Server server;
    private final Path folder;
    private final int port = Network.freePort();
    private Child process;

    Bucket(Scene scene, Server server) throws Exception {
        this.server = server;
        options = scene.world.options;
        folder = options.work.resolve(scene.name("bucket"));
        objects = Files.createDirectories(folder.resolve("buckets/backups")).resolve("kafka");
        secret = Files.createDirectories(folder.resolve("secret"));
        writeKeys();
        scene.atEnd(this::kill);
    }

    static Bucket s3(Scene scene) throws Exception {
        return new Bucket(scene, Server.S3).start();
    }

    void writeKeys() throws Exception {
        Files.writeString(secret.resolve("AWS_ACCESS_KEY_ID"), "suite");
        Files.writeString(secret.resolve("AWS_SECRET_ACCESS_KEY"), KEY + "\n");
        Files.writeString(secret.resolve("AZURE_STORAGE_ACCOUNT_KEY"), KEY);
        var google = Map.of("disable_oauth", true, "client_email", "", "private_key", "", "private_key_id", "");
        Files.writeString(secret.resolve("GOOGLE_SERVICE_ACCOUNT_KEY"), new ObjectMapper().writeValueAsString(google));
    }

    Map<String, String> storage() {
        String endpoint = "http://127.0.0.1:" + port;
        return switch (server) {
            case S3 -> Map.of("url", "s3://backups/kafka", "endpoint", endpoint, "region", "us-east-1");
            case AZURE -> Map.of("url", "az://backups/kafka", "endpoint", endpoint + "/suite", "account", "suite");
            case GCS -> Map.of("url", "gs://backups/kafka", "endpoint", endpoint);
        };
    }

    Bucket start() throws Exception {
        String line =
                switch (server) {
                    case S3 -> "%s --access suite --secret %s --port 127.0.0.1:%d --quiet posix --sidecar %s %s/buckets"
                            .formatted(options.s3, KEY, port, Files.createDirectories(folder.resolve("meta")), folder);
                    case AZURE -> "env AZURITE_ACCOUNTS=suite:%s %s/.bin/azurite-blob --blobPort %d"
                                    .formatted(KEY, options.nodeModules, port)
                            + " --disableTelemetry --inMemoryPersistence --skipApiVersionCheck --silent";
                    case GCS -> options.gcs + " 127.0.0.1:" + port + " backups";
                };
        process = new Child(List.of(line.split(" ")), folder.resolve("server.log"));
        Wait.until("the server listens", () -> expect(!Child.run("ss -Hltn sport = " + port).isBlank(), "not yet"));
        if (server == Server.AZURE) {
            String library = options.nodeModules + "/@azure/storage-blob";
            Child.run(List.of("node", "-e", CREATE_CONTAINER, library, storage().get("endpoint") + "/backups", KEY));
        }
        return this;
    }

    void kill() throws InterruptedException {
        process.kill();
    }

    /** The objects with the records of a topic, the oldest first. */
    List<Path> segments(String topic) throws Exception {
        try (var files = Files.walk(objects)) {
            return files.filter(file -> file.toString().matches(".*/" + topic + "/.*\\.log"))
                    .sorted()
                    .toList();
        }
    }

    /** Runs `productionkafka backup` on the S3 server. */
    String command(String words) throws Exception {
        return Child.run("env AWS_ACCESS_KEY_ID=suite AWS_SECRET_ACCESS_KEY=%s %s backup %s s3://backups/kafka"
                        .formatted(KEY, options.binary, words)
                + " --region us-east-1 --endpoint " + storage().get("endpoint"));
    }
}
