package mirror;

import static harness.Scenario.alone;
import static harness.Scene.first;

import harness.Row;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Mirrors whose records MirrorMaker copies on two workers. */
public final class MirrorMakerScenarios {
    public static final List<Scenario> ALL = List.of(
            alone("MirrorMaker: a planned switch and the failback", MirrorMakerScenarios::switchOver),
            alone("MirrorMaker: a failover while the workers are down", MirrorMakerScenarios::failOver),
            alone("MirrorMaker: the engine changes in both directions under load", MirrorMakerScenarios::engines),
            alone("MirrorMaker: an unreadable record among its offsets is reported", MirrorMakerScenarios::unreadable),
            alone("MirrorMaker: a missed tombstone blocks a switch", MirrorMakerScenarios::tombstone),
            alone("MirrorMaker: expired records, other writers and recreated topics", MirrorMakerScenarios::losses));

    private MirrorMakerScenarios() {}

    private static void switchOver(Scene scene) throws Exception {
        String topic = scene.east.topics.create(scene.name("heartbeats"), 4);
        String group = scene.name("billing");
        scene.east.records.write(topic, 100);
        Pair pair = Pair.of(scene);
        pair.west().withMirrorMaker();
        pair.east().withMirrorMaker();
        Wait.Step stop = scene.load(topic);
        pair.start().west().workers.awaitTasks();
        pair.west().copies.awaitGrowth(topic);
        stop.run();
        scene.east.groups.commit(group, first(topic), 77);
        Pair.switchOver(pair.east(), pair.west());
        pair.west().copies.expectGroup(group, topic);
        pair.west().copies.expectNothingAborted(topic);

        scene.west.records.write(topic, 100);
        scene.west.groups.commitEnd(group, first(topic));
        scene.west.records.write(topic, 10);
        pair.east().workers.awaitTasks();
        Pair.switchOver(pair.west(), pair.east());
        pair.east().copies.expectGroup(group, topic);
        scene.east.records.write(topic, 10);
        pair.west().copies.awaitExact(topic);
    }

    private static void tombstone(Scene scene) throws Exception {
        String topic = scene.compactedTopic("table");
        Mirror mirror = Mirror.of(scene).withMirrorMaker().start();
        mirror.status.awaitGreen();
        mirror.workers.kill();

        // The mirror trails MirrorMaker by seconds, so it must be behind for longer. It passes removed records.
        scene.east.records.write(topic, 1);
        scene.east.records.eraseFirstKey(topic);
        Wait.throughout(Duration.ofSeconds(10), () -> mirror.status.expectNever("may have keys here"));
        mirror.workers.start();
        mirror.status.awaitProblem(topic, "may have keys here");
        mirror.status.await("blocks a switch", report -> report.json().hasNonNull("blocksSwitch"));
    }

    /** MirrorMaker is ahead of the stored positions, and its workers come back after the takeover. */
    private static void failOver(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        scene.topic("other", 1);
        Pair pair = Pair.of(scene);
        Mirror west = pair.west().withMirrorMaker();
        pair.start().west().copies.awaitExact(topic);
        west.workers.awaitTasks();
        west.kill();
        scene.east.records.write(topic, 50);
        west.copies.awaitEqual(topic);
        west.workers.kill();
        scene.east.records.write(topic, 3);
        Wait.Step reconnect = west.cutOff(scene.east.brokers);
        pair.failOver();
        reconnect.run();
        west.workers.start();
        scene.west.records.write(topic, 10);
        Wait.throughout(
                Duration.ofSeconds(10),
                () -> Wait.expectEqual(
                        "the records here", 160, scene.west.records.read(topic).size()));

        Mirror east = pair.east().withMirrorMaker().role("Standby").start();
        east.status.awaitProblem(topic + ": 3 records", "exist only here");
        List<Row> expected = new ArrayList<>(scene.east.records.read(topic));
        expected.addAll(scene.west.records.read(topic).subList(150, 160));
        east.acknowledge();
        east.copies.awaitRows(topic, List.of(expected));
        east.workers.awaitTasks();
        east.status.awaitGreen();
    }

    private static void engines(Scene scene) throws Exception {
        String topic = scene.east.topics.create(scene.name("a.b"), 4);
        Wait.Step stop = scene.load(topic);
        Mirror mirror = Mirror.of(scene).set("spec.topicPrefix", "east.").start();
        for (boolean isKilled : List.of(true, false)) {
            mirror.copies.awaitGrowth(topic);
            mirror.withMirrorMaker().start().workers.awaitTasks();
            mirror.copies.awaitGrowth(topic);
            if (isKilled) {
                mirror.kill();
                mirror.copies.awaitGrowth(topic);
            }
            mirror.set("mirrorMaker", null).start().status.awaitGreen();
        }
        stop.run();
        mirror.copies.awaitExact(topic);
    }

    private static void unreadable(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = Mirror.of(scene).withMirrorMaker().start();
        mirror.copies.awaitExact(topic);
        mirror.status.awaitGreen();

        // Connect itself keeps the offsets of other connectors, whatever they look like.
        String offsets = Workers.prefix(mirror.name) + "offset";
        scene.west.records.writeKey(offsets, "[\"other\",{\"file\":\"a\"}]", "{\"position\":1}");
        mirror.status.awaitLoss(offsets, "isn't an offset of MirrorMaker");

        scene.east.records.write(topic, 10);
        mirror.copies.awaitEqual(topic);
    }

    private static void losses(Scene scene) throws Exception {
        String expired = scene.topic("expired", 10);
        String recreated = scene.topic("recreated", 10);
        Mirror mirror = Mirror.of(scene).withMirrorMaker().start();
        mirror.copies.awaitExact(expired, recreated);

        // MirrorMaker jumps over the gap while nobody watches.
        mirror.kill();
        mirror.workers.kill();
        List<Row> expected = new ArrayList<>(scene.east.records.read(expired));
        scene.east.records.write(expired, 30);
        scene.east.topics.deleteBefore(first(expired), 25);
        expected.addAll(scene.east.records.read(expired));
        mirror.workers.start();
        Wait.until("MirrorMaker has jumped", () -> {
            mirror.workers.restartFailedTasks();
            Row.expectSame("the copy", expected, scene.west.records.read(expired));
        });
        mirror.start().status.awaitLoss(expired, "15 records were deleted", "offsets 10 to 24");
        mirror.workers.awaitTasks();
        scene.west.records.write(expired, 2);
        mirror.status.awaitLoss(expired, "the mirror didn't write");

        scene.east.topics.delete(recreated);
        scene.topic("recreated", 5);
        mirror.status.awaitLoss(recreated, "deleted and created again");
        mirror.workers.awaitTasks();
        scene.west.topics.delete(recreated);
        mirror.copies.awaitEqual(recreated);
        mirror.acknowledge();
        mirror.status.awaitGreen();
    }
}
