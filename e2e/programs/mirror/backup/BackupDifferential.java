package backup;

import static harness.Scene.first;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;

import harness.Match;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import harness.Workload;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** A random {@link Workload} is saved and restored while the pods are killed. Then both clusters must be equal. */
public final class BackupDifferential {
    public static final List<Scenario> ALL = Stream.of(Bucket.Server.values())
            .map(server -> Scenario.alone(
                    "backup: equal records and groups after ten kills of each pod, on " + server,
                    scene -> new BackupDifferential(scene, server).run()))
            .toList();

    private static final int KILLS = 10;
    private static final int GROUPS = 5;

    private final Scene scene;
    private final Random random;
    private final Bucket bucket;
    private final Workload workload;
    /** Keeps the restore busy for all kills. */
    private final String large;

    private BackupDifferential(Scene scene, Bucket.Server server) throws Exception {
        this.scene = scene;
        random = new Random(scene.world.options.seed);
        bucket = new Bucket(scene, server).start();
        workload = new Workload(scene, 40);
        large = scene.topic("large", 0, "max.message.bytes=500000");
    }

    private void run() throws Exception {
        scene.notes.add("seed " + scene.world.options.seed);
        List<String> topics = new ArrayList<>(workload.topics());
        topics.add(large);
        scene.east.records.write(first(large), 8_000, 10_000, "batch.size=200000");
        BackupPods backup = save();
        for (String topic : topics) {
            for (int group = 0; group < GROUPS; group++) {
                var offsets = new HashMap<>(scene.east.topics.ends(topic, READ_COMMITTED));
                if (group > 0) {
                    offsets.replaceAll((partition, end) -> random.nextLong(end + 1));
                }
                scene.east.groups.commit(scene.name("group" + group), offsets);
            }
        }
        backup.awaitSaved().kill();
        restore();
        for (String topic : topics) {
            compare(topic);
        }
        scene.notes.add(workload.committed + " committed records of the workload");
        // Deletes objects, too.
        Instant now = Instant.now();
        backup.set("retention", "2s")
                .start()
                .await("expires", it -> it.time("restorableFrom").isAfter(now));
    }

    private BackupPods save() throws Exception {
        workload.start(random);
        scene.atEnd(workload::finish);
        BackupPods backup = BackupPods.backup(scene, scene.east, bucket).start();
        for (int kill = 0; kill < KILLS; kill++) {
            Thread.sleep(random.nextInt(kill % 2 == 0 ? 1500 : 6000));
            backup.pods(1 + random.nextInt(3)).start();
            if (kill == KILLS / 2) {
                scene.east.topics.grow(workload.events, 4);
                scene.east.broker(2).stop();
            }
        }
        scene.east.heal();
        workload.finish();
        return backup;
    }

    private void restore() throws Exception {
        BackupPods restore = BackupPods.restore(scene, scene.west, bucket);
        List<Long> sizes = new ArrayList<>(List.of(0L));
        for (int kill = 0; kill < KILLS; kill++) {
            restore.start();
            Instant deadline = Instant.now().plus(Wait.patience);
            while (Wait.value("the topic exists", () -> scene.west.topics.size(large)) <= sizes.get(kill)) {
                expect(Instant.now().isBefore(deadline), "the restore doesn't continue after " + sizes);
                Thread.sleep(10);
            }
            Thread.sleep(random.nextInt(30));
            restore.kill();
            Thread.sleep(200);
            sizes.add(scene.west.topics.size(large));
        }
        scene.notes.add("records of the large topic at each kill of the restore: " + sizes);
        restore.start().awaitRestored();
    }

    private void compare(String topic) throws Exception {
        var original = scene.east.records.read(topic, READ_COMMITTED);
        var copy = scene.west.records.read(topic, READ_UNCOMMITTED);
        expectEqual("the number of partitions of " + topic, original.size(), copy.size());
        for (int index = 0; index < copy.size(); index++) {
            TopicPartition partition = new TopicPartition(topic, index);
            Match match = topic.equals(workload.table)
                    ? Match.compacted(partition.toString(), original.get(index), copy.get(index))
                    : Match.exact(partition.toString(), original.get(index), copy.get(index));
            for (int number = 0; number < GROUPS; number++) {
                String group = scene.name("group" + number);
                long before = scene.east.groups.position(group, partition);
                long after = scene.west.groups.position(group, partition);
                expectEqual("the lead of " + group + " in " + partition, 0, match.lead(before, after));
            }
        }
        for (String setting : List.of("retention.ms", "max.message.bytes", "cleanup.policy", "segment.ms")) {
            scene.west.topics.awaitSettings(topic, setting + "=" + scene.east.topics.setting(topic, setting));
        }
    }
}
