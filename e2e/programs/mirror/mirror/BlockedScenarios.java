package mirror;

import static harness.Scenario.shared;
import static harness.Scene.first;
import static harness.Wait.expect;

import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.util.List;
import java.util.Map;

/** A partition stops at a record that can't be copied. */
public final class BlockedScenarios {
    public static final List<Scenario> ALL = List.of(
            shared(
                    "blocked: read_uncommitted sees no duplicates beside a blocked partition, or after a stop",
                    BlockedScenarios::noDuplicates),
            shared(
                    "blocked: a partition whose first write was rejected continues later",
                    BlockedScenarios::firstWriteRejected),
            shared("blocked: spec.skip leaves out the record that blocks a partition", BlockedScenarios::skip),
            shared(
                    "blocked: a batch that is too large for the memory blocks only its partition",
                    BlockedScenarios::tooLargeForMemory));

    private BlockedScenarios() {}

    /** Creates a topic whose copy rejects the record at offset 5. */
    static String blockedTopic(Scene scene, Mirror mirror) throws Exception {
        String topic = scene.topic("blocked", 5);
        scene.east.records.write(first(topic), 1, 100_000);
        scene.east.records.write(topic, 5);
        mirror.manageCopy(topic, "max.message.bytes=10000");
        return topic;
    }

    private static void noDuplicates(Scene scene) throws Exception {
        Mirror mirror = Mirror.of(scene);
        String healthy = scene.east.topics.create(scene.name("healthy"), 3);
        Wait.Step endLoad = scene.load(healthy);
        mirror.start().status.awaitGreen();
        mirror.stop();
        String blocked = blockedTopic(scene, mirror);
        mirror.start().status.awaitProblem(blocked, "isn't copied");
        for (int stop = 0; stop < 3; stop++) {
            mirror.start().copies.awaitGrowth(healthy);
        }
        endLoad.run();
        mirror.copies.awaitEqual(healthy);
        mirror.copies.expectNothingAborted(healthy);
    }

    private static void firstWriteRejected(Scene scene) throws Exception {
        String topic = scene.topic("orders", 0);
        scene.east.records.write(first(topic), 600, 1000);
        scene.east.records.write(first(topic), 1, 900_000);
        Mirror mirror = Mirror.of(scene);
        Wait.Step release = mirror.manageCopy(topic, "max.message.bytes=600000");
        mirror.start().status.awaitProblem(topic, "isn't copied", "MessageTooLarge");
        scene.west.topics.set(topic, "max.message.bytes=2000000");
        release.run();
        mirror.start().copies.awaitExact(topic);
    }

    private static void skip(Scene scene) throws Exception {
        Mirror mirror = Mirror.of(scene);
        String topic = blockedTopic(scene, mirror);
        String problem = mirror.start().status.awaitProblem(topic, "isn't copied", "MessageTooLarge");
        String advice = "{topic: " + topic + ", partition: 0, from: 5, to: 5}";
        expect(problem.contains(advice), "the problem doesn't name the record to skip: " + problem);
        mirror.set("spec.skip", List.of(Map.of("topic", topic, "partition", 0, "from", 5, "to", 5)))
                .start();
        mirror.status.awaitLoss(topic, "was left out");
        mirror.copies.awaitRows(
                topic,
                List.of(scene.east.records.read(topic).stream()
                        .filter(row -> row.offset() != 5)
                        .toList()));
    }

    private static void tooLargeForMemory(Scene scene) throws Exception {
        String large = scene.east.topics.createOn(scene.name("a"), List.of(List.of(3)), "max.message.bytes=20000000");
        String other = scene.east.topics.createOn(scene.name("z"), List.of(List.of(3)));
        scene.east.records.write(first(large), 1, 10_000_000);
        Mirror mirror = Mirror.of(scene).set("memory", 64 << 20).start();
        mirror.status.awaitProblem(large, "isn't copied");
        scene.east.records.write(other, 10);
        mirror.copies.awaitEqual(other);
        mirror.set("memory", 256 << 20).start().copies.awaitExact(large, other);
    }
}
