package mirror;

import static harness.Scenario.shared;
import static harness.Scene.first;

import harness.Cluster;
import harness.Scenario;
import harness.Scene;
import java.util.List;

/** The target deletes positions that nobody has stored for a minute. */
public final class ExpiryScenarios {
    public static final List<Scenario> ALL = List.of(
            shared(
                    "expiry: a former primary that returns after positions have expired continues",
                    ExpiryScenarios::lateReturn),
            shared("expiry: positions of a quiet group and of the mirror don't expire", ExpiryScenarios::quietGroup));

    private ExpiryScenarios() {}

    private static void lateReturn(Scene scene) throws Exception {
        Cluster west = scene.world.forgetful();
        String topic = scene.topic("orders", 100);
        Pair pair = new Pair(Mirror.of(scene, "east", west, scene.east), Mirror.of(scene, "west", scene.east, west))
                .start();
        pair.west().copies.awaitExact(topic);
        pair.east().stop();
        pair.failOver();
        west.records.write(topic, 10);
        west.groups.awaitExpiry("unused-" + scene.id, first(topic));
        pair.east().role("Standby").start().copies.awaitExact(topic);
    }

    private static void quietGroup(Scene scene) throws Exception {
        Cluster west = scene.world.forgetful();
        String topic = scene.topic("orders", 100);
        String group = scene.name("billing");
        scene.east.groups.commit(group, first(topic), 50);
        Mirror mirror = Mirror.of(scene, "west", scene.east, west).start();
        mirror.copies.awaitExact(topic);
        mirror.copies.awaitGroup(group, topic);
        west.groups.awaitExpiry("unused-" + scene.id, first(topic));
        mirror.copies.expectGroup(group, topic);
        scene.east.records.write(topic, 10);
        mirror.start().copies.awaitExact(topic);
    }
}
