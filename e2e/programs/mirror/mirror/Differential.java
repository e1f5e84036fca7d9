package mirror;

import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import harness.Background;
import harness.Match;
import harness.Row;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import harness.Workload;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/**
 * A random workload is copied during random faults, and a planned switch follows. Then both clusters must be equal,
 * except for what the status has named. The seed fixes the records and the order of faults, but not their timing.
 */
public final class Differential {
    public static final List<Scenario> ALL = List.of(
            Scenario.alone(
                    "differential: both clusters are equal after random faults",
                    scene -> new Differential(scene).run()),
            Scenario.alone("MirrorMaker: the differential test on two workers", scene -> {
                Differential test = new Differential(scene);
                test.mirror.withMirrorMaker();
                test.run();
            }));

    private record Size(int rounds, int burst, int records) {}

    private static final List<String> SETTINGS =
            List.of("retention.ms", "max.message.bytes", "cleanup.policy", "delete.retention.ms");

    private final Scene scene;
    private final Size size;
    private final Random random;
    private final Workload workload;
    private final MirroredElection election;
    private final Pair pair;
    private final Mirror mirror;
    private final Witness witness;

    private Differential(Scene scene) throws Exception {
        this.scene = scene;
        scene.notes.add("seed " + scene.world.options.seed);
        var options = scene.world.options;
        size = new Size(options.size(1, 3), options.size(40, 180), options.size(30_000, 1_000_000));
        random = new Random(scene.world.options.seed);
        workload = new Workload(scene, size.burst);
        election = new MirroredElection(scene.east, scene.name("fragile"));
        pair = Pair.of(scene);
        mirror = pair.west();
        witness = new Witness(scene, mirror, workload.topics(), new Random(random.nextLong()));
    }

    private void run() throws Exception {
        pair.start().west().status.awaitGreen();
        workload.start(random);
        scene.atEnd(workload::finish);
        Background observer = new Background(2000, witness::observe);
        scene.atEnd(observer::finish);
        causeFaults();
        Wait.until("enough is written", Wait.patience.multipliedBy(5), () -> {
            expect(workload.committed.get() >= size.records, workload.committed + " records are");
        });
        if (mirror.workers != null) {
            mirror.workers.awaitTasks();
        }
        workload.finish();
        observer.finish();
        scene.notes.add(workload.committed + " committed records");
        switchOver();
        Map<TopicPartition, Match> matches = compare();
        witness.judgeNotes(matches);
        witness.expectExactGroups(matches);
    }

    private void causeFaults() throws Exception {
        Faults faults = new Faults(scene, mirror, workload, new Random(random.nextLong()));
        List<Faults.Fault> plan = faults.plan(size.rounds, election);
        for (Faults.Fault fault : plan) {
            mirror.note("after " + workload.committed + " records: " + fault.name());
            faults.changeTopics();
            fault.step().run();
            Thread.sleep(random.nextInt(3000));
        }
        scene.notes.add(plan.size() + " faults");
    }

    /** The only loss is that of the unclean election. */
    private void switchOver() throws Exception {
        Instant end = Instant.now();
        mirror.status.await(
                "has caught up", report -> report.time("completeUntil").isAfter(end));
        election.expectReported(mirror);
        mirror.acknowledge();
        mirror.status.awaitGreen();
        witness.scatterOneGroup();
        // The opposite mirror is stopped in time, or it could make the clusters equal.
        pair.east()
                .role("Standby")
                .start()
                .status
                .await("has closed", report -> report.state().equals("Closed"));
        pair.east().stop();
        mirror.role("Primary").start().status.awaitOpen();
    }

    private Map<TopicPartition, Match> compare() throws Exception {
        Map<TopicPartition, Match> matches = new HashMap<>();
        for (String topic : workload.topics()) {
            var original = scene.east.records.read(topic, IsolationLevel.READ_COMMITTED);
            var copy = scene.west.records.read(topic, IsolationLevel.READ_COMMITTED);
            expectEqual("the number of partitions of " + topic, original.size(), copy.size());
            for (int index = 0; index < copy.size(); index++) {
                TopicPartition partition = new TopicPartition(topic, index);
                matches.put(partition, match(partition, original.get(index), copy.get(index)));
            }
            for (String setting : SETTINGS) {
                expectEqual(
                        setting + " of " + topic,
                        scene.east.topics.setting(topic, setting),
                        scene.west.topics.setting(topic, setting));
            }
        }
        return matches;
    }

    private Match match(TopicPartition partition, List<Row> original, List<Row> copy) {
        String what = "the copy of " + partition;
        return partition.topic().equals(workload.table)
                ? Match.compacted(what, original, copy)
                : Match.exact(what, original, copy);
    }
}
