package mirror;

import static harness.Scenario.shared;
import static harness.Scene.first;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import harness.Records;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.ResourceType;

/** A copy keeps its records as long as the original, and accepts what the original has accepted. */
public final class SettingScenarios {
    public static final List<Scenario> ALL = List.of(
            shared(
                    "settings: records that the source would reject today arrive, and the limits return",
                    SettingScenarios::formerlyValid),
            shared("settings: a promotion restores a limit that was lifted", SettingScenarios::restoredAtPromotion),
            shared("settings: effective topic settings are copied and followed", SettingScenarios::followed),
            shared("settings: by default, a removed retention doesn't shorten the copy", SettingScenarios::removed),
            shared("settings: no topic is created without its settings", SettingScenarios::unreadable),
            shared("settings: a setting that the mirror may not change is a problem", SettingScenarios::managed),
            shared("settings: DeleteRecords is followed", SettingScenarios::deleteRecords),
            shared(
                    "settings: LogAppendTime keeps the source's times, and is restored at the promotion",
                    SettingScenarios::appendTime));

    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final String AN_HOUR_AHEAD = "message.timestamp.after.max.ms=3600000";
    private static final String AN_HOUR_BACK = "message.timestamp.before.max.ms=3600000";
    private static final String COMPACT = "cleanup.policy=compact";
    private static final String SMALL = "max.message.bytes=10000";

    private SettingScenarios() {}

    /** Writes a record, and then changes a setting so that the topic would reject it. */
    private static String outdated(Scene scene, String end, ProducerRecord<byte[], byte[]> like, String setting)
            throws Exception {
        String topic = scene.topic(end, 3, "message.timestamp.after.max.ms=" + Long.MAX_VALUE);
        scene.east.records.write(
                1, index -> new ProducerRecord<>(topic, 0, like.timestamp(), like.key(), like.value()));
        scene.east.records.write(topic, 3);
        scene.east.topics.set(topic, setting);
        return topic;
    }

    private static ProducerRecord<byte[], byte[]> record(long millisFromNow, String key, int size) {
        return new ProducerRecord<>(
                "any",
                0,
                System.currentTimeMillis() + millisFromNow,
                key == null ? null : Records.bytes(key),
                new byte[size]);
    }

    private static void formerlyValid(Scene scene) throws Exception {
        String future = outdated(scene, "future", record(DAY, "key", 10), AN_HOUR_AHEAD);
        String past = outdated(scene, "past", record(-DAY, "key", 10), AN_HOUR_BACK);
        String keyless = outdated(scene, "keyless", record(0, null, 10), COMPACT);
        String large = outdated(scene, "large", record(0, "key", 100_000), SMALL);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitEqual(future, past, keyless, large);
        scene.west.topics.awaitSettings(future, AN_HOUR_AHEAD);
        scene.west.topics.awaitSettings(past, AN_HOUR_BACK);
        scene.west.topics.awaitSettings(keyless, COMPACT);
        scene.west.topics.awaitSettings(large, SMALL);
        mirror.status.awaitGreen();
    }

    private static void restoredAtPromotion(Scene scene) throws Exception {
        String topic = outdated(scene, "keyless", record(0, null, 10), COMPACT);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitEqual(topic);
        mirror.closeSource(topic).role("Primary").start().status.awaitOpen();
        scene.west.topics.awaitSettings(topic, COMPACT);
    }

    private static void followed(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        scene.west.topics.awaitSettings(topic, "retention.ms=" + 90 * DAY);
        String[] changed = {"retention.ms=-1", COMPACT, "max.message.bytes=2000000", "delete.retention.ms=" + 3 * DAY};
        scene.east.topics.set(topic, changed);
        scene.west.topics.awaitSettings(topic, changed);
        scene.west.topics.set(topic, "retention.ms=" + DAY);
        scene.west.topics.awaitSettings(topic, changed);
        mirror.status.awaitGreen();
    }

    private static void removed(Scene scene) throws Exception {
        String topic = scene.topic("ledger", 100, "retention.ms=-1");
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);

        var removal = new AlterConfigOp(new ConfigEntry("retention.ms", null), AlterConfigOp.OpType.DELETE);
        var changes = Map.<ConfigResource, Collection<AlterConfigOp>>of(
                new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(removal));
        scene.east.admin.incrementalAlterConfigs(changes).all().get();
        scene.east.topics.awaitSettings(topic, "retention.ms=" + 90 * DAY);
        scene.east.topics.deleteBefore(first(topic), 100);

        mirror.status.awaitProblem(topic, "retention.ms is -1 here");
        Wait.throughout(
                Duration.ofSeconds(5),
                () -> expectEqual("the start of the copy", 0L, scene.west.topics.start(first(topic))));
        expectEqual("the copy's retention", "-1", scene.west.topics.setting(topic, "retention.ms"));

        scene.east.topics.set(topic, "retention.ms=" + DAY);
        scene.west.topics.awaitSettings(topic, "retention.ms=" + DAY);
        mirror.status.awaitGreen();
    }

    private static void unreadable(Scene scene) throws Exception {
        String topic = scene.topic("table", 10, COMPACT);
        Mirror mirror = Mirror.of(scene);
        Wait.Step allow = mirror.denyOnSource(ResourceType.TOPIC, topic, AclOperation.DESCRIBE_CONFIGS);
        mirror.start().status.awaitProblem(topic, "TopicAuthorizationFailed");
        expect(!scene.west.topics.exists(topic), "the copy was created with other settings");
        allow.run();
        mirror.copies.awaitExact(topic);
        scene.west.topics.awaitSettings(topic, COMPACT);
    }

    private static void managed(Scene scene) throws Exception {
        String topic = scene.topic("table", 10, COMPACT);
        Mirror mirror = Mirror.of(scene);
        mirror.manageCopy(topic);
        mirror.start().status.awaitProblem(topic, "cleanup.policy");
        mirror.copies.awaitEqual(topic);
        scene.west.topics.set(topic, COMPACT);
        mirror.status.awaitGreen();
    }

    private static void deleteRecords(Scene scene) throws Exception {
        String topic = scene.topic("repartition", 100);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        scene.east.records.write(topic, 100);
        mirror.copies.awaitExact(topic);
        scene.east.topics.deleteBefore(first(topic), 150);
        mirror.copies.awaitExact(topic);
    }

    private static void appendTime(Scene scene) throws Exception {
        String topic = scene.topic("audit", 10, "message.timestamp.type=LogAppendTime");
        Pair pair = Pair.of(scene).start();
        pair.west().copies.awaitExact(topic);
        expectEqual(
                "the copy's type of times", "CreateTime", scene.west.topics.setting(topic, "message.timestamp.type"));
        Pair.switchOver(pair.east(), pair.west());
        scene.west.topics.awaitSettings(topic, "message.timestamp.type=LogAppendTime");
        scene.west.records.write(topic, 10);
        pair.east().copies.awaitExact(topic);
        Pair.switchOver(pair.west(), pair.east());
        scene.east.topics.awaitSettings(topic, "message.timestamp.type=LogAppendTime");
    }
}
