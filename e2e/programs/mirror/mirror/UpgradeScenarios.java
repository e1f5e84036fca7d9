package mirror;

import static harness.Scenario.shared;
import static harness.Scene.first;

import harness.Scenario;
import harness.Scene;
import java.util.List;

/** The mirror continues what the last release has stored, and works with it in a pair. */
public final class UpgradeScenarios {
    public static final List<Scenario> ALL = List.of(
            shared("upgrade: a pair of an old and a new mirror switches and fails back", UpgradeScenarios::mixedPair),
            shared(
                    "upgrade: a former primary continues after a switch of the last release",
                    UpgradeScenarios::afterSwitch),
            shared("upgrade: copying continues where the last release has stopped", UpgradeScenarios::standby));

    private UpgradeScenarios() {}

    /** Writes on the source, moves a group to the third record from the end, and waits until both have arrived. */
    private static void advance(Scene scene, Mirror mirror, String topic) throws Exception {
        mirror.source.records.write(topic, 20);
        mirror.source.groups.commit(scene.name("billing"), first(topic), mirror.source.topics.size(topic) - 3);
        mirror.copies.awaitExact(topic);
        mirror.copies.awaitGroup(scene.name("billing"), topic);
    }

    private static void standby(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        String quiet = scene.topic("quiet", 10);
        String empty = scene.topic("empty", 0);
        scene.east.groups.commit(scene.name("slow"), first(topic), 30);
        Mirror mirror = Mirror.of(scene);
        mirror.binary = scene.released();
        advance(scene, mirror.start(), topic);
        advance(scene, mirror, topic);
        mirror.stop();
        scene.east.records.write(empty, 10);
        mirror.binary = scene.world.options.binary;
        advance(scene, mirror.start(), topic);
        mirror.copies.awaitEqual(quiet, empty);
        mirror.copies.expectGroup(scene.name("slow"), topic);
    }

    private static void afterSwitch(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        String quiet = scene.topic("quiet", 10);
        Pair pair = Pair.of(scene);
        pair.east().binary = scene.released();
        pair.west().binary = scene.released();
        advance(scene, pair.start().west(), topic);
        Pair.switchOver(pair.east(), pair.west());
        advance(scene, pair.east(), topic);
        for (Mirror mirror : List.of(pair.west(), pair.east())) {
            mirror.binary = scene.world.options.binary;
            mirror.start();
        }
        scene.west.records.write(quiet, 10);
        advance(scene, pair.east(), topic);
        pair.east().copies.awaitEqual(quiet);
    }

    private static void mixedPair(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        Pair pair = Pair.of(scene);
        pair.east().binary = scene.released();
        advance(scene, pair.start().west(), topic);
        Pair.switchOver(pair.east(), pair.west());
        advance(scene, pair.east(), topic);
        Pair.switchOver(pair.west(), pair.east());
        advance(scene, pair.west(), topic);
    }
}
