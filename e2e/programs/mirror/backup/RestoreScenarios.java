package backup;

import static backup.BackupScenarios.expectEqualTopic;
import static backup.BackupScenarios.restore;
import static backup.BackupScenarios.saved;
import static harness.Scenario.shared;
import static harness.Scene.first;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import harness.Report;
import harness.Row;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** A restore does what its dry run has shown, and each topic finishes by itself. */
public final class RestoreScenarios {
    public static final List<Scenario> ALL = List.of(
            shared("backup: a deleted topic keeps its last records, as the dry run shows", RestoreScenarios::deleted),
            shared("backup: a blocked topic stops no other, and a loss can be accepted", RestoreScenarios::blocked),
            shared("backup: the dry run names each setting that will differ", RestoreScenarios::differences),
            shared("backup: LogAppendTime replaces no restored timestamp unnoticed", RestoreScenarios::appendTime),
            shared("backup: a topic that doesn't fit the brokers isn't begun", RestoreScenarios::noRoom),
            shared("backup: the dry run names share groups", RestoreScenarios::shareGroup));

    private static final long DAY = Duration.ofDays(1).toMillis();

    private RestoreScenarios() {}

    private static void deleted(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 100);
        BackupPods backup = BackupPods.backup(scene, scene.east, bucket).set("interval", "24h");
        backup.start().awaitSaved();

        // A single batch, so that it is fetched whole or not at all.
        scene.east.records.write(first(topic), 500, 20, "linger.ms=2000", "batch.size=500000");
        List<Row> before = scene.east.records.read(topic);
        Wait.until("they are fetched", () -> expect(backup.spooledBytes() > 10_000, "not yet"));
        expectEqual("the objects before the deletion", 1, bucket.segments(topic).size());
        scene.east.topics.delete(topic);
        scene.topic("orders", 0);
        Wait.until("the rest is saved", () -> expect(Files.exists(bucket.objects.resolve("deleted")), "not yet"));

        BackupPods restore = restore(scene, bucket).set("dryRun", true);
        Report plan = Wait.value("the dry run has all records", () -> {
            Report report = restore.start().awaitPhase("Planned");
            expectEqual("its records", 600, report.json().path("records").asInt());
            return report;
        });
        scene.notes.add(plan.expectText("gaps", "was last saved at"));

        // The next checkpoint has the empty successor.
        Report saved = backup.start().awaitSaved().await("reports", report -> true);
        expectEqual("the losses", "[]", saved.json().path("losses").toString());
        restore.set("dryRun", false).start().awaitPhase("Succeeded").expectText("gaps", "was last saved at");
        Row.expectSame(topic, before, scene.west.records.read(topic));

        String until = saved.topic(topic).path("until").asText();
        BackupPods late = restore(scene, bucket).prefix("late.").start();
        scene.notes.add(late.awaitText("obstacles", "was created again", "until: " + until));
        late.set("endAtCheckpoint", true).start().awaitText("obstacles", "was created again");
        expect(!scene.west.topics.exists("late." + topic), "the blocked restore has created the topic");
        late.set("endAtCheckpoint", false).set("until", until).start().awaitPhase("Succeeded");
        Row.expectSame(topic, before, scene.west.records.read("late." + topic));
    }

    private static void blocked(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String damaged = scene.topic("a", 10);
        String intact = scene.topic("b", 100, "cleanup.policy=compact");
        String taken = scene.topic("c", 10);
        String group = scene.name("readers");
        BackupPods backup = saved(scene, bucket);
        scene.east.records.write(damaged, 990);
        scene.east.groups.commit(group, Map.of(first(damaged), 500L, first(intact), 90L));
        backup.awaitSaved().kill();

        List<Path> objects = bucket.segments(damaged);
        Bucket.damage(objects.get(0));
        scene.west.records.write(scene.west.topics.create(taken, 1), 1);
        String dump = bucket.failingCommand("dump --topic " + damaged);
        expectEqual(
                "the records of dump",
                990L,
                dump.lines().filter(line -> line.startsWith("{")).count());

        BackupPods restore = restore(scene, bucket).set("dryRun", true).start();
        Report plan = restore.awaitPhase("Blocked");
        scene.notes.add(plan.expectText("obstacles", "is damaged", "acceptLoss", "has or had records"));
        expectEqual(
                "the phase of the intact topic",
                "Planned",
                plan.topic(intact).path("phase").asText());

        Report partial = restore.set("dryRun", false).start().awaitPhase("Blocked");
        expectEqual(
                "the phase of the intact topic",
                "Succeeded",
                partial.topic(intact).path("phase").asText());
        expectEqualTopic(scene, intact);
        expectEqual("its group", 90L, scene.west.groups.position(group, first(intact)));
        scene.west.topics.awaitSettings(intact, "cleanup.policy=compact");

        // Its applications have started, and must not disturb the rest.
        scene.west.records.write(intact, 5);
        restore.set("acceptLoss", List.of(damaged)).setShared("excludeTopics", List.of("*-c"));
        Report result = restore.start().awaitPhase("Succeeded");
        scene.notes.add(result.expectText("gaps", objects.get(0).getFileName().toString()));
        expectEqual(
                "the restored records",
                1090,
                result.json().path("restoredRecords").asInt());

        Row.expectSame(damaged, scene.east.records.read(damaged).subList(10, 1000), scene.west.records.read(damaged));
        expectEqual("its group", 490L, scene.west.groups.position(group, first(damaged)));
        expectEqual("the records of the finished topic", 105L, scene.west.topics.size(intact));
        expectEqual("the records of the excluded topic", 1L, scene.west.topics.size(taken));

        // A group that reads a topic before it is finished keeps its own position.
        BackupPods early = restore(scene, bucket).prefix("early.").start();
        early.awaitPhase("Blocked");
        early.kill();
        scene.west.groups.commit("early." + group, first("early." + damaged), 3);
        early.set("acceptLoss", List.of(damaged)).start();
        early.awaitPhase("Succeeded").expectText("gaps", "is at offset 3 instead of 490");
    }

    private static void differences(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        long oldest = System.currentTimeMillis() - 7 * DAY - 60_000;
        List<String> topics = List.of(scene.name("steady"), scene.name("existing"));
        for (String topic : topics) {
            scene.east.topics.create(
                    topic, 1, "retention.ms=" + 7 * DAY, "segment.ms=" + 30 * DAY, "min.insync.replicas=1");

            // A batch is as old as its newest record, so each record needs its own.
            for (long time : List.of(oldest, oldest + DAY)) {
                scene.east.records.write(1, index -> new ProducerRecord<>(topic, 0, time, null, new byte[1]));
            }
        }
        String young = scene.topic("young", 10, "retention.ms=" + 7 * DAY, "unclean.leader.election.enable=true");
        String shortLived = scene.topic("short", 0, "retention.ms=1000");
        saved(scene, bucket).kill();

        scene.west.topics.create(topics.get(1), 1, "retention.ms=" + 7 * DAY);
        scene.west.topics.create(shortLived, 1, "retention.ms=1000");
        Thread.sleep(1000);

        BackupPods restore = restore(scene, bucket).set("dryRun", true).start();
        Report plan = restore.awaitPhase("Planned");
        scene.notes.add(plan.expectText(
                "topics",
                "retention.ms is raised from 604800000, so that all restored records stay for 24h",
                "Kafka deletes the records that are older",
                "unclean.leader.election.enable was true"));

        Report result = restore.set("dryRun", false).start().awaitPhase("Succeeded");
        for (String topic : List.of(topics.get(0), topics.get(1), young)) {
            expectEqual(
                    "the differences",
                    plan.topic(topic).get("differences"),
                    result.topic(topic).get("differences"));
        }

        scene.west.topics.awaitSettings(topics.get(0), "min.insync.replicas=1", "segment.ms=" + 30 * DAY);
        long retention = Long.parseLong(scene.west.topics.setting(topics.get(0), "retention.ms"));
        expect(8 * DAY < retention && retention < 9 * DAY, "retention.ms is " + retention);
        scene.west.topics.awaitSettings(young, "retention.ms=" + 7 * DAY);
    }

    private static void appendTime(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String setting = "message.timestamp.type=LogAppendTime";
        String topic = scene.topic("orders", 100, setting);
        saved(scene, bucket).kill();

        scene.west.topics.create(topic, 1, setting, "retention.ms=-1", "max.message.bytes=2000000");
        restore(scene, bucket).start().awaitRestored();
        expectEqualTopic(scene, topic);
        scene.west.topics.awaitSettings(topic, setting, "max.message.bytes=2000000");

        // As if somebody had changed the topic after the restore has prepared it.
        scene.west.topics.create("changed." + topic, 1, setting, "max.message.bytes=104857599");
        BackupPods restore = restore(scene, bucket).prefix("changed.").start();
        scene.notes.add(restore.awaitText("obstacles", "has replaced timestamps"));
        restore.start().awaitText("obstacles", "delete the topic");
    }

    private static void noRoom(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String huge = scene.topic("huge", 10);
        String small = scene.topic("small", 10);
        saved(scene, bucket).kill();

        // A sparse file, which takes no room itself.
        Path object = bucket.segments(huge).get(0);
        scene.atEnd(() -> Files.delete(object));
        try (var file = new RandomAccessFile(object.toFile(), "rw")) {
            file.setLength(2 * Files.getFileStore(object).getTotalSpace());
        }

        BackupPods restore = restore(scene, bucket).set("dryRun", true).start();
        restore.awaitText("obstacles", huge, "enlarge their volumes");
        scene.notes.add(
                restore.set("dryRun", false).start().awaitPhase("Blocked").expectText("obstacles", "MiB"));
        expect(!scene.west.topics.exists(huge), "the topic was created");
        expectEqualTopic(scene, small);
    }

    private static void shareGroup(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String topic = scene.topic("orders", 10);
        String group = scene.name("queue");

        var settings = scene.east.client(Map.of("group.id", group));
        var bytes = new ByteArrayDeserializer();
        try (var member = new KafkaShareConsumer<>(settings, bytes, bytes)) {
            member.subscribe(List.of(topic));
            Wait.until("it has joined", () -> {
                member.poll(Duration.ofMillis(500));
                expect(scene.east.admin.listGroups().all().get().toString().contains(group), "not yet");
            });
            saved(scene, bucket).kill();
        }

        BackupPods restore = restore(scene, bucket).set("dryRun", true).start();
        scene.notes.add(restore.awaitPhase("Planned").expectText("notes", group, "aren't restored"));
    }
}
