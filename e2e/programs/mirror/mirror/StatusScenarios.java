package mirror;

import static harness.Scenario.shared;
import static harness.Scene.first;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import harness.Cluster;
import harness.Listener;
import harness.Report;
import harness.Row;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** A green status is proven, and whatever is missing is named. */
public final class StatusScenarios {
    public static final List<Scenario> ALL = List.of(
            shared("status: a hidden topic is a problem, and blocks a switch", StatusScenarios::hiddenTopic),
            shared("status: a pattern that matches nothing is a problem", StatusScenarios::emptyPattern),
            shared("status: ACLs that cover only part of a prefix are a problem", StatusScenarios::partOfPrefix),
            shared("status: a mirror that is cut off says when it last counted", StatusScenarios::cutOff),
            shared(
                    "status: completeUntil doesn't cover a topic that was added and isn't copied",
                    StatusScenarios::addedTopic),
            shared(
                    "status: records that were deleted before they were copied are lost until acknowledged",
                    StatusScenarios::deletedEarly),
            shared("status: a topic that was created again is reported", StatusScenarios::recreated),
            shared("status: a topic with records of others isn't copied", StatusScenarios::occupied),
            shared("status: a mirror onto its own cluster copies nothing", StatusScenarios::ownCluster),
            shared(
                    "status: a source with another cluster id is accepted only when acknowledged",
                    StatusScenarios::otherCluster));

    private StatusScenarios() {}

    private static void hiddenTopic(Scene scene) throws Exception {
        String visible = scene.topic("a", 100);
        String hidden = scene.topic("b", 100);
        Mirror mirror = Mirror.of(scene).topics(visible, hidden);
        mirror.readable = List.of(visible);
        mirror.start().copies.awaitEqual(visible);
        mirror.status.awaitProblem(hidden, "isn't copied", "TopicAuthorizationFailed");
        mirror.closeSource(visible, hidden).role("Primary").start().status.expectNoTakeover();
        scene.east.acls.add(Permissions.onSource(mirror.user, List.of(hidden), List.of()));
        mirror.status.awaitOpen();
        mirror.copies.awaitEqual(visible, hidden);
    }

    private static void emptyPattern(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = Mirror.of(scene)
                .topics(topic, scene.name("pay*"), scene.name("oders"))
                .start();
        mirror.status.awaitProblem(scene.name("pay"), "matches no topic");
        mirror.status.awaitProblem(scene.name("oders"));
        mirror.copies.awaitExact(topic, scene.topic("payments", 10), scene.topic("oders", 10));
    }

    private static void partOfPrefix(Scene scene) throws Exception {
        String visible = scene.topic("a", 10);
        scene.topic("b", 10);
        Mirror mirror = Mirror.of(scene);
        mirror.readable = List.of(visible);
        mirror.start().copies.awaitEqual(visible);
        mirror.status.awaitProblem(scene.name(""));
    }

    private static void cutOff(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        Wait.Step reconnect = mirror.cutOff(scene.east.brokers);
        // A fetch that was waiting in a broker is still answered.
        mirror.status.await("notices", report -> report.phase().equals("WaitingForSource") || !report.isGreen());
        Instant written = Instant.now();
        scene.east.records.write(topic, 1000);
        Report report = mirror.status.await(
                "waits",
                now -> now.phase().equals("WaitingForSource") && now.time("at").isAfter(written));
        expect(!report.isGreen(), "it is green");
        expect(report.time("completeUntil").isBefore(written), "completeUntil covers records that aren't copied");
        expect(
                report.json().hasNonNull("countedAt")
                        && report.time("countedAt").isBefore(written),
                "countedAt is missing or too late");
        reconnect.run();
        mirror.copies.awaitExact(topic);
    }

    private static void addedTopic(Scene scene) throws Exception {
        Mirror mirror = Mirror.of(scene);
        String added = BlockedScenarios.blockedTopic(scene, mirror);
        Instant written = Instant.now();
        String topic = scene.topic("orders", 10);
        mirror.topics(topic).start().copies.awaitExact(topic);
        mirror.topics(topic, added).start().status.awaitProblem(added, "isn't copied");
        expect(
                mirror.status.last().time("completeUntil").isBefore(written),
                "completeUntil covers records that aren't copied");
    }

    private static void deletedEarly(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        mirror.stop();
        scene.east.records.write(topic, 100);
        scene.east.topics.deleteBefore(first(topic), 60);
        String loss = "50 records were deleted on the source cluster before they were copied (offsets 10 to 59)";
        mirror.start().status.awaitLoss(topic, loss);
        mirror.start().status.awaitLoss(topic, loss);
        mirror.acknowledge();
        mirror.copies.awaitExact(topic);
    }

    private static void recreated(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        List<Row> both = new ArrayList<>(scene.east.records.read(topic));
        scene.east.topics.delete(topic);
        scene.topic("orders", 30);
        mirror.status.awaitLoss(topic, "deleted and created again");
        both.addAll(scene.east.records.read(topic));
        mirror.copies.awaitRows(topic, List.of(both));
    }

    private static void occupied(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        scene.west.records.write(scene.west.topics.create(topic, 1), 3);
        Mirror mirror = Mirror.of(scene).start();
        mirror.status.awaitProblem(topic, "the mirror didn't write");
        expectEqual("the number of records", 3, scene.west.records.read(topic).size());
        scene.west.topics.delete(topic);
        mirror.copies.awaitExact(topic);
    }

    private static void ownCluster(Scene scene) throws Exception {
        String topic = scene.topic("orders", 100);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        mirror.from(scene.west, Listener.MTLS).start().status.awaitProblem("is this cluster itself");
        expectEqual("the number of records", 100, scene.west.records.read(topic).size());
        mirror.from(scene.east, Listener.MTLS).start().copies.awaitExact(topic);
    }

    private static void otherCluster(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Cluster other = scene.world.forgetful();
        other.records.write(other.topics.create(topic, 1), 20);
        Mirror mirror = Mirror.of(scene).start();
        mirror.copies.awaitExact(topic);
        mirror.from(other, Listener.MTLS).start().status.awaitProblem("has another cluster id");
        List<Row> both = new ArrayList<>(scene.east.records.read(topic));
        Row.expectSame("the copy", both, scene.west.records.read(topic));
        mirror.acknowledge();
        both.addAll(other.records.read(topic));
        mirror.copies.awaitRows(topic, List.of(both));
    }
}
