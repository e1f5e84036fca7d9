package backup;

import static backup.BackupScenarios.expectEqualTopic;
import static backup.BackupScenarios.restore;
import static harness.Scenario.shared;
import static harness.Scene.first;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import harness.Ca;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Buckets as companies have them. */
public final class BucketScenarios {
    public static final List<Scenario> ALL = List.of(
            shared("backup: an object that takes over a minute to upload is saved", BucketScenarios::slowLink),
            shared("backup: a bucket with Object Lock is written, and its refusals are named", BucketScenarios::locked),
            shared("backup: a proxy, and a policy that demands checksums and SSE-KMS", BucketScenarios::policy),
            shared("backup: a server that knows fewer checksums is written", BucketScenarios::olderServers),
            shared("backup: a private CA, and a certificate that is a CA itself", BucketScenarios::privateCa));

    private BucketScenarios() {}

    private static void slowLink(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 0);
        scene.east.records.write(first(topic), 800, 10_000);

        Proxy proxy = new Proxy(scene);
        proxy.uploadBytesPerSecond = 120_000;
        BackupPods backup = BackupPods.backup(scene, scene.east, bucket).storage(bucket.storage(proxy.field()));
        backup.start();
        Wait.until("the first round has ended", Duration.ofMinutes(4), () -> {
            expect(Files.exists(bucket.objects.resolve("checkpoints")), "not yet");
        });

        backup.awaitSaved();
        expectEqual("the objects", 1, bucket.segments(topic).size());
    }

    /** Without versions, this server's lock also refuses to overwrite, like a retention policy of GCS or Azure. */
    private static void locked(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3WithTls(scene).lockObjects();
        String topic = scene.topic("orders", 10);
        BackupPods backup = BackupPods.backup(scene, scene.east, bucket).pods(2);
        backup.start().awaitSaved();
        scene.east.records.write(topic, 10);
        backup.start().awaitSaved();

        // This is shorter than the lock. The backup says so, and continues.
        backup.set("retention", "2s").start();
        scene.notes.add(backup.awaitText("problems", "can't delete", "locks objects"));
        scene.east.records.write(topic, 10);
        Instant written = Instant.now();
        backup.await("continues", it -> it.time("completeUntil").isAfter(written));

        restore(scene, bucket).start().awaitRestored();
        expectEqualTopic(scene, topic);
    }

    private static void policy(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        Proxy proxy = new Proxy(scene);
        proxy.demandedHeaders = List.of("x-amz-checksum-sha256", "x-amz-server-side-encryption-aws-kms-key-id");

        var storage = bucket.storage(proxy.field());
        BackupPods backup = BackupPods.backup(scene, scene.east, bucket).storage(storage);
        scene.notes.add(backup.start().awaitText("problems", "AccessDenied", "kmsKeyId"));

        storage.put("kmsKeyId", "alias/backups");
        backup.storage(storage).start().awaitSaved().kill();

        int requests = proxy.requests.get();
        restore(scene, bucket).storage(storage).start().awaitRestored();
        expectEqualTopic(scene, topic);
        expect(proxy.requests.get() > requests, "the restore hasn't used the proxy");
    }

    private static void olderServers(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        Proxy proxy = new Proxy(scene);
        proxy.unknownHeaders = List.of("x-amz-checksum-crc64nvme");

        BackupPods backup = BackupPods.backup(scene, scene.east, bucket).storage(bucket.storage(proxy.field()));
        backup.start().awaitSaved();

        proxy.unknownHeaders = List.of("x-amz-checksum-crc64nvme", "x-amz-checksum-sha256");
        scene.east.records.write(topic, 10);
        backup.awaitSaved();

        restore(scene, bucket).start().awaitRestored();
        expectEqualTopic(scene, topic);
    }

    private static void privateCa(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Path folder = scene.world.options.work.resolve(scene.name("ca"));
        Ca ca = new Ca(folder);
        ca.issue("s3", folder.resolve("server"));

        Bucket bucket = new Bucket(scene, Bucket.Server.S3)
                .withCertificate(folder.resolve("ca"))
                .start();
        Files.copy(ca.certificate, bucket.secret.resolve("ca.crt"));
        BackupPods backup = BackupPods.backup(scene, scene.east, bucket).start();
        scene.notes.add(backup.awaitText("problems", "CaUsedAsEndEntity", "CA:FALSE"));

        bucket.kill();
        Files.delete(bucket.secret.resolve("ca.crt"));
        bucket.withCertificate(folder.resolve("server")).start();
        scene.notes.add(backup.awaitText("problems", "UnknownIssuer", "ca.crt"));

        Files.copy(ca.certificate, bucket.secret.resolve("ca.crt"));
        backup.awaitSaved();
        restore(scene, bucket).start().awaitRestored();
        expectEqualTopic(scene, topic);
    }
}
