package backup;

import static harness.Wait.expect;

import com.fasterxml.jackson.databind.ObjectMapper;
import harness.Child;
import harness.Network;
import harness.Options;
import harness.Records;
import harness.Scene;
import harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HashMap;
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
    private static final String CREATE_CONTAINER = """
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
    /** The stem of the files of the S3 server's certificate, if it has one. */
    private Path certificate;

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

    /** An S3 server with TLS, as in a cloud. */
    static Bucket s3WithTls(Scene scene) throws Exception {
        Bucket bucket = new Bucket(scene, Server.S3);
        Path stem = bucket.folder.resolve("server");
        scene.world.ca.issue("s3", stem);
        Files.copy(scene.world.ca.certificate, bucket.secret.resolve("ca.crt"));
        return bucket.withCertificate(stem).start();
    }

    void writeKeys() throws Exception {
        Files.writeString(secret.resolve("AWS_ACCESS_KEY_ID"), "suite");
        Files.writeString(secret.resolve("AWS_SECRET_ACCESS_KEY"), KEY + "\n");
        Files.writeString(secret.resolve("AZURE_STORAGE_ACCOUNT_KEY"), KEY);
        var google = Map.of("disable_oauth", true, "client_email", "", "private_key", "", "private_key_id", "");
        Files.writeString(secret.resolve("GOOGLE_SERVICE_ACCOUNT_KEY"), new ObjectMapper().writeValueAsString(google));
    }

    Map<String, String> storage() {
        String endpoint = (certificate == null ? "http" : "https") + "://127.0.0.1:" + port;
        return switch (server) {
            case S3 -> Map.of("url", "s3://backups/kafka", "endpoint", endpoint, "region", "us-east-1");
            case AZURE -> Map.of("url", "az://backups/kafka", "endpoint", endpoint + "/suite", "account", "suite");
            case GCS -> Map.of("url", "gs://backups/kafka", "endpoint", endpoint);
        };
    }

    /** The same, with more fields or other values. */
    Map<String, String> storage(Map<String, String> changes) {
        var storage = new HashMap<>(storage());
        storage.putAll(changes);
        return storage;
    }

    Bucket withCertificate(Path stem) {
        certificate = stem;
        return this;
    }

    /** Gives the S3 bucket a default retention of one day, which nobody can shorten. */
    Bucket lockObjects() throws Exception {
        String body = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                + "<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>";
        byte[] digest = MessageDigest.getInstance("MD5").digest(Records.bytes(body));

        Child.run("curl --silent --show-error --fail-with-body --noproxy * --aws-sigv4 aws:amz:us-east-1:s3 -X PUT"
                + (certificate == null ? "" : " --cacert " + secret.resolve("ca.crt"))
                + " --user suite:%s -H x-amz-content-sha256:UNSIGNED-PAYLOAD -H Content-MD5:%s --data %s %s"
                        .formatted(
                                KEY,
                                Base64.getEncoder().encodeToString(digest),
                                body,
                                storage().get("endpoint") + "/backups?object-lock="));
        return this;
    }

    Bucket start() throws Exception {
        String line = switch (server) {
            case S3 ->
                "%s --access suite --secret %s --port :%d%s --quiet posix --sidecar %s %s/buckets"
                        .formatted(
                                options.s3,
                                KEY,
                                port,
                                tlsOptions(),
                                Files.createDirectories(folder.resolve("meta")),
                                folder);
            case AZURE ->
                "env AZURITE_ACCOUNTS=suite:%s %s/.bin/azurite-blob --blobPort %d"
                                .formatted(KEY, options.nodeModules, port)
                        + " --disableTelemetry --inMemoryPersistence --skipApiVersionCheck --silent";
            case GCS -> options.gcs + " 127.0.0.1:" + port + " backups";
        };
        process = new Child(List.of(line.split(" ")), folder.resolve("server.log"));
        Wait.until(
                "the server listens",
                () -> expect(!Child.run("ss -Hltn sport = " + port).isBlank(), "not yet"));
        if (server == Server.AZURE) {
            String library = options.nodeModules + "/@azure/storage-blob";
            Child.run(List.of("node", "-e", CREATE_CONTAINER, library, storage().get("endpoint") + "/backups", KEY));
        }
        return this;
    }

    /** Unlike S3, the server would close each connection, and every request would cost a TLS handshake. */
    private String tlsOptions() {
        return certificate == null ? "" : " --cert %1$s.crt --key %1$s.key --keep-alive".formatted(certificate);
    }

    double cpuSeconds() {
        return process.cpuSeconds();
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

    /** Changes one bit of an object. Returns its intact content. */
    static byte[] damage(Path object) throws Exception {
        byte[] intact = Files.readAllBytes(object);
        byte[] flipped = intact.clone();
        flipped[flipped.length - 2] ^= 1;
        Files.write(object, flipped);
        return intact;
    }

    /** Like {@link #command}, for one that has to fail. Returns its output. */
    String failingCommand(String words) throws Exception {
        String output;
        try {
            output = command(words);
        } catch (IOException failure) {
            return failure.getMessage();
        }
        throw new AssertionError("`" + words + "` has succeeded: " + output);
    }

    /** Runs `productionkafka backup` on the S3 server. */
    String command(String words) throws Exception {
        return Child.run("env AWS_ACCESS_KEY_ID=suite AWS_SECRET_ACCESS_KEY=%s %s backup %s s3://backups/kafka"
                        .formatted(KEY, options.binary, words)
                + " --region us-east-1 --endpoint " + storage().get("endpoint"));
    }
}
