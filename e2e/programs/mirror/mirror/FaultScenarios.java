package mirror;

import static harness.Scenario.alone;
import static harness.Scenario.shared;

import harness.Broker;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/** Brokers fail. */
public final class FaultScenarios {
    public static final List<Scenario> ALL = List.of(
            shared(
                    "brokers: a source broker that can't be reached doesn't slow the others",
                    FaultScenarios::unreachableBroker),
            alone(
                    "brokers: after an unclean election, new records arrive and the lost ones are named",
                    FaultScenarios::uncleanElection),
            alone("brokers: a rolling restart of the target blocks no partition", FaultScenarios::rollingRestart));

    private FaultScenarios() {}

    private static void unreachableBroker(Scene scene) throws Exception {
        String near = scene.east.topics.createOn(scene.name("near"), List.of(List.of(1), List.of(2)));
        String far = scene.east.topics.createOn(scene.name("far"), List.of(List.of(3)));
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(near, far);
        Wait.Step reconnect = mirror.cutOff(List.of(scene.east.broker(3)));
        scene.east.records.write(far, 10);
        // A mirror that waits for the third broker in each round needs minutes for this.
        Wait.until("twelve writes have arrived, one after another", () -> {
            mirror.copies.awaitEqual(near);
            scene.east.records.write(near, 1);
            Wait.expect(scene.east.topics.size(near) > 12, "fewer have");
        });
        mirror.status.await("notices", report -> !report.isGreen());
        reconnect.run();
        mirror.copies.awaitExact(near, far);
    }

    private static void uncleanElection(Scene scene) throws Exception {
        MirroredElection election = new MirroredElection(scene.east, scene.name("fragile"));
        Mirror mirror = Mirror.of(scene).start();
        election.prepare(mirror);
        scene.east.groups.commitEnd(scene.name("billing"), new TopicPartition(election.topic, 0));
        mirror.stop();
        election.elect();
        election.expectReported(mirror.start());
        election.expectRewound(mirror, scene.name("billing"));
    }

    private static void rollingRestart(Scene scene) throws Exception {
        String topic = scene.east.topics.create(scene.name("orders"), 6);
        Wait.Step endLoad = scene.load(topic);
        Mirror mirror = Mirror.of(scene).start();
        mirror.status.awaitGreen();
        for (Broker broker : scene.west.brokers) {
            broker.stop();
            scene.west.heal();
            mirror.copies.awaitGrowth(topic);
        }
        endLoad.run();
        mirror.copies.awaitExact(topic);
        mirror.status.expectNever("isn't copied");
    }
}
