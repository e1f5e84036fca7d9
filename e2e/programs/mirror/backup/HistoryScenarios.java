package backup;

import static backup.BackupScenarios.expectEqualTopic;
import static backup.BackupScenarios.restore;
import static backup.BackupScenarios.saved;
import static harness.Scenario.shared;
import static harness.Scene.first;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import harness.Child;
import harness.Records;
import harness.Report;
import harness.Row;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/** What happens to a backup over months, and whether its report stays true. */
public final class HistoryScenarios {
    public static final List<Scenario> ALL = List.of(
            shared("backup: a compacted topic is restored at about its size", HistoryScenarios::compacted),
            shared("backup: a key that was deleted during a long outage stays deleted", HistoryScenarios::tombstone),
            shared("backup: records that Kafka Streams has purged are no loss", HistoryScenarios::purged),
            shared("backup: a copy of the cluster doesn't continue the original's backup", HistoryScenarios::copy),
            shared("backup: what the bucket loses is reported", HistoryScenarios::lostObjects),
            shared("backup: the report names the time for which a quota has paused it", HistoryScenarios::throttled),
            shared("backup: only a written retention shortens it, and needs no new pod", HistoryScenarios::retention),
            shared("backup: a restore that can't read its report doesn't run again", HistoryScenarios::unreadable),
            shared("backup: a bucket of the last release is restored and continued", HistoryScenarios::upgrade));

    private static final String ERASED = "erased";

    private HistoryScenarios() {}

    private static void compacted(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("table", 0, "cleanup.policy=compact", "min.compaction.lag.ms=3600000");
        byte[] key = Records.bytes("customer");
        scene.east.records.write(1, index -> new ProducerRecord<>(topic, key, Records.bytes(ERASED)));
        scene.east.records.write(4000, index -> new ProducerRecord<>(topic, new byte[index % 10], new byte[1000]));
        scene.east.records.write(1, index -> new ProducerRecord<>(topic, key, null));
        BackupPods backup = saved(scene, bucket);
        expect(hasErasedValue(bucket, topic), "the value wasn't saved");

        scene.east.topics.set(topic, "min.compaction.lag.ms=0", "segment.ms=100", "min.cleanable.dirty.ratio=0.01");
        Wait.until("Kafka has compacted it", () -> {
            scene.east.records.write(topic, 1);
            expect(scene.east.records.read(topic).size() < 200, "not yet");
        });
        Report report = backup.await("is small", it -> it.json().path("bytes").asLong(Long.MAX_VALUE) < 100_000);
        expectEqual("the losses", "[]", report.json().path("losses").toString());
        backup.awaitSaved();

        restore(scene, bucket).start().awaitRestored();
        long size = scene.west.topics.size(topic);
        expect(size < 200, size + " records were restored");
        scene.notes.add(size + " of more than 4,000 written records were restored");

        backup.set("retention", "4s").start();
        Wait.until("the value has left the bucket", () -> expect(!hasErasedValue(bucket, topic), "it hasn't"));
        backup.awaitSaved().kill();
        bucket.command("verify");
    }

    private static void tombstone(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.compactedTopic("table");
        BackupPods backup = saved(scene, bucket);
        backup.kill();

        scene.east.records.eraseFirstKey(topic);
        backup.start().awaitSaved().kill();
        bucket.command("verify");

        restore(scene, bucket).start().awaitRestored();
        expect(!scene.west.records.hasKey(topic, Records.FIRST_KEY), "the deleted key is back");
        expect(scene.west.records.hasKey(topic, Records.SECOND_KEY), "the other key is missing");
    }

    private static boolean hasErasedValue(Bucket bucket, String topic) throws Exception {
        try {
            for (Path object : bucket.segments(topic)) {
                if (Files.readString(object, StandardCharsets.ISO_8859_1).contains(ERASED)) {
                    return true;
                }
            }
            return false;
        } catch (NoSuchFileException | UncheckedIOException deleted) {
            throw new AssertionError("an object was deleted meanwhile", deleted);
        }
    }

    private static void purged(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("totals-repartition", 10, "retention.ms=-1");
        BackupPods backup = saved(scene, bucket);
        backup.kill();

        scene.east.records.write(topic, 40);
        scene.east.groups.commit(scene.name("totals"), first(topic), 30);
        scene.east.topics.deleteBefore(first(topic), 30);

        Report report = backup.start().awaitSaved().await("reports", it -> true);
        expectEqual("the losses", "[]", report.json().path("losses").toString());
        restore(scene, bucket).start().awaitRestored();
        expectEqualTopic(scene, topic);
    }

    private static void copy(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        BackupPods original = BackupPods.backup(scene, scene.east, bucket).setShared("clusterUid", "original");
        original.start().awaitSaved().kill();

        // Only the KafkaBackup was deleted and applied again.
        BackupPods again = BackupPods.backup(scene, scene.east, bucket).setShared("name", original.name);
        again.setShared("clusterUid", "original").start().awaitSaved().kill();

        scene.east.records.write(topic, 10);
        BackupPods drill = BackupPods.backup(scene, scene.east, bucket).setShared("name", original.name);
        drill.setShared("clusterUid", "drill").start();
        scene.notes.add(drill.awaitText("problems", "another copy", "takeOverFrom to " + again.name));
        expectEqual("the objects", 1, bucket.segments(topic).size());

        drill.setShared("takeOverFrom", again.name).start().awaitSaved();
        again.start().awaitText("problems", "another copy");
    }

    private static void lostObjects(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        String gone = scene.topic("gone", 10);
        BackupPods backup = saved(scene, bucket);
        scene.east.topics.delete(gone);
        backup.awaitSaved().kill();

        Path owner = bucket.objects.resolve("backup.json");
        Files.delete(owner);
        expectEqual(
                "the records of dump",
                10L,
                bucket.command("dump --topic " + topic).lines().count());
        expect(bucket.failingCommand("verify").contains("backup.json is missing"), "verify doesn't name it");
        restore(scene, bucket).start().awaitRestored();
        backup.start().awaitSaved().kill();
        expect(Files.exists(owner), "the backup hasn't written it again");

        Files.delete(bucket.segments(gone).get(0));
        scene.notes.add(backup.start().awaitText("losses", "the deleted topic " + gone, "is missing"));

        backup.kill();
        Child.run("rm -r " + bucket.objects);
        scene.notes.add(backup.start().awaitText("losses", "has lost all checkpoints"));
        backup.start().awaitSaved().awaitText("losses", "has lost all checkpoints");
    }

    private static void throttled(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 0);
        scene.east.records.write(first(topic), 300, 10_000);

        BackupPods backup = BackupPods.backup(scene, scene.east, bucket);
        var user = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, backup.name));
        var limit = new ClientQuotaAlteration.Op("consumer_byte_rate", 150_000.0);
        scene.east
                .admin
                .alterClientQuotas(List.of(new ClientQuotaAlteration(user, List.of(limit))))
                .all()
                .get();

        backup.start()
                .await("is throttled", it -> it.json().path("throttledSeconds").asInt() > 0);
    }

    private static void retention(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        scene.topic("orders", 10);
        BackupPods backup = BackupPods.backup(scene, scene.east, bucket).setShared("clusterUid", "same");
        backup.start().awaitSaved().set("retention", "2400h").writeSettings();
        backup.awaitSaved().awaitText("retention", "PT2400H");

        backup.set("retention", null).start().awaitSaved().awaitText("retention", "PT2400H");
        backup.kill();

        // The KafkaBackup was deleted, and applied again without the line.
        BackupPods again = BackupPods.backup(scene, scene.east, bucket).setShared("name", backup.name);
        again.setShared("clusterUid", "same").set("retention", null);
        again.start().awaitSaved().awaitText("retention", "PT2400H");
        again.set("retention", "2h").start().awaitText("retention", "PT2H");
    }

    private static void unreadable(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        saved(scene, bucket).kill();
        BackupPods restore = restore(scene, bucket).start().awaitRestored();
        restore.kill();

        scene.west.topics.delete(topic);
        byte[] report = Records.bytes("{\"phase\": \"OfALaterVersion\"}");
        scene.west.records.write(1, index -> new ProducerRecord<>(restore.reports() + 0, report));
        restore.start();

        Wait.until("the pod has ended", () -> expect(!restore.process().isAlive(), "it runs"));
        expect(!scene.west.topics.exists(topic), "the topic was restored again");
    }

    private static void upgrade(Scene scene) throws Exception {
        Path released = scene.released();
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 100);
        scene.east.groups.commit(scene.name("readers"), first(topic), 40);
        BackupPods backup =
                BackupPods.backup(scene, scene.east, bucket).binary(released).pods(2);
        backup.start().awaitSaved().kill();

        restore(scene, bucket).start().awaitRestored();
        expectEqualTopic(scene, topic);
        expectEqual("the group", 40L, scene.west.groups.position(scene.name("readers"), first(topic)));

        scene.east.records.write(topic, 100);
        Report report =
                backup.binary(scene.world.options.binary).start().awaitSaved().await("reports", it -> true);
        backup.kill();
        expectEqual("the losses", "[]", report.json().path("losses").toString());
        expectEqual(
                "the objects, of which none was saved again",
                2,
                bucket.segments(topic).size());
        bucket.command("verify");

        // The last release can also read what this one has added.
        for (Path binary : List.of(scene.world.options.binary, released)) {
            String prefix = binary == released ? "old." : "new.";
            restore(scene, bucket).binary(binary).prefix(prefix).start().awaitRestored();
            Row.expectSame(prefix + topic, scene.east.records.read(topic), scene.west.records.read(prefix + topic));
        }
    }
}
