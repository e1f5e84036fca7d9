package backup;

import static harness.Scene.first;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;

import harness.Child;
import harness.Records;
import harness.Row;
import harness.Scenario;
import harness.Scene;
import harness.UncleanElection;
import harness.Wait;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;

/** What happens to topics and buckets, and what a restore then brings back. */
public final class BackupScenarios {
    public static final List<Scenario> ALL = List.of(
            Scenario.shared("backup: a topic that was created again is restored as before", BackupScenarios::recreated),
            Scenario.shared("backup: a restore ends at its moment", BackupScenarios::moment),
            Scenario.shared("backup: a restore waits for records and members in its way", BackupScenarios::inTheWay),
            Scenario.shared("backup: a damaged or missing object is named", BackupScenarios::damaged),
            Scenario.shared("backup: an unreachable or full bucket, and wrong keys", BackupScenarios::failingBucket),
            Scenario.shared("backup: expired records are a gap", BackupScenarios::expired),
            Scenario.shared("backup: only objects that no moment needs are deleted", BackupScenarios::retention),
            Scenario.shared("backup: kafka-dump-log reads the objects", BackupScenarios::tools),
            Scenario.shared("backup: the sample of version 0.2.0 is restored", BackupScenarios::sample),
            Scenario.alone("backup: both logs of an unclean election are restored", BackupScenarios::election));

    private BackupScenarios() {}

    static BackupPods saved(Scene scene, Bucket bucket) throws Exception {
        return BackupPods.backup(scene, scene.east, bucket).start().awaitSaved();
    }

    static BackupPods restore(Scene scene, Bucket bucket) throws Exception {
        return BackupPods.restore(scene, scene.west, bucket);
    }

    static void expectEqualTopic(Scene scene, String topic) throws Exception {
        Row.expectSame(topic, scene.east.records.read(topic), scene.west.records.read(topic));
    }

    private static void recreated(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 100, "retention.ms=777000000");
        List<Row> before = scene.east.records.read(topic);
        scene.east.groups.commit(scene.name("readers"), first(topic), 40);
        BackupPods backup = saved(scene, bucket);
        backup.kill();
        scene.east.topics.delete(topic);
        scene.topic("orders", 150);
        backup.start().awaitSaved();
        String note = restore(scene, bucket).start().awaitRestored().awaitText("notes", "former topic");
        expectEqualTopic(scene, topic);
        BackupPods restore = BackupPods.restore(scene, scene.east, bucket).prefix("old.");
        restore.set("until", note.split(" ")[1])
                .start()
                .awaitPhase("Succeeded")
                .expectText("gaps", "was last saved at");
        Row.expectSame("the former topic", before, scene.east.records.read("old." + topic));
        scene.east.topics.awaitSettings("old." + topic, "retention.ms=777000000");
        expectEqual(
                "the group", 40L, scene.east.groups.position("old." + scene.name("readers"), first("old." + topic)));
    }

    private static void moment(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        scene.east.groups.commit(scene.name("readers"), first(topic), 7);
        BackupPods backup = saved(scene, bucket);
        backup.kill();
        long start = System.currentTimeMillis();
        scene.east.records.write(
                100, index -> new ProducerRecord<>(topic, 0, start + index, null, new byte[index]), "linger.ms=500");
        scene.east.groups.commit(scene.name("readers"), first(topic), 110);
        Thread.sleep(100);
        backup.start().awaitSaved();
        // A position from the topic's former life must not stay.
        scene.west.topics.create(topic, 1, "retention.ms=-1");
        scene.west.groups.commit(scene.name("readers"), first(topic), 30);
        String until = Instant.ofEpochMilli(start + 29).toString();
        restore(scene, bucket).set("until", until).start().awaitRestored();
        Row.expectSame(topic, scene.east.records.read(topic).subList(0, 40), scene.west.records.read(topic));
        expectEqual("the group", 7L, scene.west.groups.position(scene.name("readers"), first(topic)));

        BackupPods exact =
                restore(scene, bucket).prefix("exact.").set("until", until).set("dryRun", true);
        scene.notes.add(exact.start().awaitPhase("Planned").expectText("notes", "repeat the work", "endAtCheckpoint"));
        exact.set("endAtCheckpoint", true).set("dryRun", false).start().awaitRestored();
        expectEqual("the records at the checkpoint", 10L, scene.west.topics.size("exact." + topic));
    }

    private static void inTheWay(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        scene.east.groups.commit(scene.name("readers"), first(topic), 7);
        saved(scene, bucket).kill();
        BackupPods restore = restore(scene, bucket).set("dryRun", true).start();
        restore.awaitText("phase", "Planned");
        expect(!scene.west.topics.exists(topic), "the dry run has created the topic");
        scene.west.records.write(scene.west.topics.create(topic, 1), 1);
        scene.notes.add(restore.set("dryRun", false).start().awaitText("obstacles", topic, "has or had records"));
        expectEqual("the records in the way", 1L, scene.west.topics.size(topic));
        try (var member = scene.west.records.consumer(READ_COMMITTED, Map.of("group.id", scene.name("readers")))) {
            member.subscribe(List.of(scene.west.topics.create(scene.name("other"), 1)));
            Wait.until("it has joined", () -> {
                member.poll(Duration.ofMillis(500));
                expect(!member.assignment().isEmpty(), "no partition");
            });
            restore.kill();
            scene.west.topics.delete(topic);
            restore.set("dryRun", true).start().awaitText("obstacles", "has members");
            scene.notes.add(restore.set("dryRun", false).start().awaitText("obstacles", "has members"));
        }
        restore.awaitRestored();
        expectEqualTopic(scene, topic);
        BackupPods second = BackupPods.backup(scene, scene.west, bucket).start();
        scene.notes.add(second.awaitText("problems", "belongs to KafkaBackup"));
    }

    private static void damaged(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        BackupPods backup = saved(scene, bucket);
        scene.east.records.write(topic, 10);
        backup.awaitSaved().kill();
        Path object = bucket.segments(topic).get(1);
        String name = object.getFileName().toString();
        byte[] intact = Files.readAllBytes(object);
        Files.delete(object);
        BackupPods restore = restore(scene, bucket).start();
        scene.notes.add(restore.awaitText("obstacles", name.substring(0, 20), "is missing"));
        restore.kill();
        Files.write(object, intact);
        Bucket.damage(object);
        scene.notes.add(restore.start().awaitText("obstacles", name, "is damaged"));
        expectEqual("the records before it", 10L, scene.west.topics.size(topic));
        scene.notes.add(backup.start().awaitText("losses", name, "is saved again"));
        backup.awaitSaved();
        restore(scene, bucket).prefix("new.").start().awaitRestored();
        Row.expectSame("the new copy", scene.east.records.read(topic), scene.west.records.read("new." + topic));
        Files.write(object, intact);
        restore.start().awaitRestored();
        expectEqualTopic(scene, topic);
    }

    private static void failingBucket(Scene scene) throws Exception {
        Bucket bucket = new Bucket(scene, Bucket.Server.S3);
        Child.run("mount -t tmpfs -o size=1m tmpfs " + bucket.objects.getParent());
        String topic = scene.topic("orders", 10);
        BackupPods backup = saved(scene, bucket.start());
        bucket.kill();
        scene.notes.add(backup.awaitText("problems", "refused", "check the endpoint"));
        Files.writeString(bucket.secret.resolve("AWS_SECRET_ACCESS_KEY"), "wrong");
        bucket.start();
        scene.notes.add(backup.awaitText("problems", "SignatureDoesNotMatch", "check the keys"));
        Instant failing = Instant.now();
        scene.east.records.write(first(topic), 200, 10_000);
        bucket.writeKeys();
        scene.notes.add(backup.awaitText("problems", "is full"));
        expect(backup.await("reports", it -> true).time("completeUntil").isBefore(failing), "it claims too much");
        Child.run("mount -o remount,size=20m " + bucket.objects.getParent());
        backup.awaitSaved();
        restore(scene, bucket).start().awaitRestored();
        expectEqualTopic(scene, topic);
    }

    private static void expired(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        BackupPods backup = saved(scene, bucket);
        backup.kill();
        scene.east.records.write(topic, 40);
        String until = Instant.now().toString();
        scene.east.topics.deleteBefore(first(topic), 25);
        scene.notes.add(backup.start().awaitText("losses", "offsets 10 to 24", "retention"));
        backup.awaitSaved();
        restore(scene, bucket).set("until", until).set("dryRun", true).start().awaitText("gaps", "offsets 10 to 24");
        restore(scene, bucket).start().awaitRestored();
        expectEqualTopic(scene, topic);
    }

    private static void retention(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        String gone = scene.topic("gone", 10);
        BackupPods backup = saved(scene, bucket);
        Path oldest = bucket.segments(topic).get(0);
        scene.east.records.write(topic, 10);
        backup.awaitSaved();
        scene.east.topics.deleteBefore(first(topic), 15);
        scene.east.topics.delete(gone);
        backup.awaitSaved().awaitSaved();
        expect(Files.exists(oldest) && !bucket.segments(gone).isEmpty(), "objects were deleted too early");
        backup.set("retention", "4s").start();
        Wait.until(
                "they are deleted",
                () -> expect(!Files.exists(oldest) && bucket.segments(gone).isEmpty(), "no"));
        backup.kill();
        bucket.command("verify");
        restore(scene, bucket).start().awaitRestored();
        expectEqualTopic(scene, topic);
    }

    /** The records of the committed sample: 15 that are committed. */
    static String writeSample(Scene scene, String topic) throws Exception {
        scene.east.topics.create(topic, 2, "retention.ms=-1");
        long time = 1_700_000_000_000L;
        for (String type : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            try (var producer = scene.east.records.producer("compression.type=" + type, "transactional.id=" + topic)) {
                producer.initTransactions();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(topic, 0, null, Records.bytes("aborted")))
                        .get();
                producer.abortTransaction();
                producer.beginTransaction();
                var record = new ProducerRecord<>(topic, 0, time++, Records.bytes(type), Records.bytes("value"));
                record.headers().add("twice", new byte[] {-1, 0}).add("twice", null);
                producer.send(record);
                producer.send(new ProducerRecord<>(topic, 0, time++, new byte[0], (byte[]) null));
                producer.send(new ProducerRecord<>(topic, 0, time++, null, new byte[0]));
                producer.commitTransaction();
            }
        }
        Wait.until(
                "all are committed",
                () -> expectEqual("records", 15, scene.east.records.read(topic).size()));
        return topic;
    }

    private static void tools(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = writeSample(scene, "sample");
        scene.east.groups.commit(
                topic, first(topic), scene.east.records.read(topic).get(7).offset());
        BackupPods.backup(scene, scene.east, bucket)
                .of(topic)
                .start()
                .awaitSaved()
                .kill();
        Path object = bucket.segments(topic).get(0);
        String dump = Child.tool(scene.world.options, "DumpLogSegments --print-data-log --files " + object);
        expectEqual(
                dump,
                15L,
                dump.lines().filter(line -> line.startsWith("| offset")).count());
        expect(!dump.contains("aborted") && !dump.contains("isvalid: false"), dump);
        expectEqual(
                "the records of dump",
                15L,
                bucket.command("dump --topic sample").lines().count());
        scene.notes.addAll(
                (bucket.command("list") + bucket.command("verify")).lines().toList());
    }

    private static void sample(Scene scene) throws Exception {
        String expected = writeSample(scene, scene.name("expected"));
        var storage = Map.of("url", scene.world.options.samples.resolve("1").toString());
        restore(scene, Bucket.s3(scene)).storage(storage).of("sample").start().awaitRestored();
        Row.expectSame("the sample", scene.east.records.read(expected), scene.west.records.read("sample"));
        expectEqual("the group", 7L, scene.west.groups.position("sample", first("sample")));
    }

    private static void election(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.name("fragile");
        UncleanElection election = new UncleanElection(scene.east, topic);
        var before = election.prepare();
        BackupPods backup = saved(scene, bucket);
        String until = Instant.now().toString();
        backup.awaitSaved().kill();
        election.elect();
        scene.notes.add(backup.start().awaitText("losses", topic + "-0", topic + "-1"));
        backup.awaitSaved();
        restore(scene, bucket).start().awaitRestored();
        restore(scene, bucket).prefix("old.").set("until", until).start().awaitRestored();
        var after = scene.east.records.read(topic, READ_COMMITTED);
        for (int index = 0; index < 2; index++) {
            Row.expectSame(
                    "before",
                    before.get(index),
                    scene.west.records.read("old." + topic, READ_COMMITTED).get(index));
            Row.expectSame(
                    "after",
                    after.get(index),
                    scene.west.records.read(topic, READ_COMMITTED).get(index));
        }
    }
}
