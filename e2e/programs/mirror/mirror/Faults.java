package mirror;

import harness.Broker;
import harness.Cluster;
import harness.Scene;
import harness.Wait;
import harness.Workload;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/** What happens during the differential test. Each fault ends by itself. */
final class Faults {
    record Fault(String name, Wait.Step step) {}

    private final Scene scene;
    private final Mirror mirror;
    private final Workload workload;
    private final Random random;

    Faults(Scene scene, Mirror mirror, Workload workload, Random random) {
        this.scene = scene;
        this.mirror = mirror;
        this.workload = workload;
        this.random = random;
    }

    /** Each kind of fault `rounds` times, and one unclean election, in a random order. */
    List<Fault> plan(int rounds, MirroredElection election) {
        List<Fault> plan = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            plan.addAll(kinds());
            if (mirror.workers != null) {
                plan.add(new Fault("SIGKILL for a worker", () -> {
                    mirror.workers.process(random.nextInt(2)).kill();
                    mirror.workers.start();
                }));
            }
        }
        plan.add(new Fault("unclean election", () -> {
            election.prepare(mirror);
            election.elect();
        }));
        Collections.shuffle(plan, random);
        return plan;
    }

    private List<Fault> kinds() {
        return List.of(
                new Fault("restart of a source broker", () -> restart(scene.east)),
                new Fault("restart of a target broker", () -> restart(scene.west)),
                new Fault("new leaders on the source", () -> moveLeaders(scene.east)),
                new Fault("new leaders on the target", () -> moveLeaders(scene.west)),
                new Fault("denial of a source topic", this::denyTopic),
                new Fault(
                        "denial of groups",
                        () -> forAWhile(mirror.denyOnSource(ResourceType.GROUP, scene.name("*"), AclOperation.ALL))),
                new Fault(
                        "denial of writes",
                        () -> forAWhile(mirror.denyOnTarget(anyOf(workload.topics()), AclOperation.WRITE))),
                new Fault("dropped packets", () -> forAWhile(mirror.cutOff(List.of(anyOf(scene.east.brokers))))),
                new Fault("SIGKILL for the mirror", this::killMirror),
                new Fault("SIGTERM for the mirror", mirror::start));
    }

    /** Changes of topics that are no faults. */
    void changeTopics() throws Exception {
        String topic = random.nextBoolean() ? workload.orders : workload.events;
        switch (random.nextInt(3)) {
            case 0 ->
                scene.east.topics.grow(topic, scene.east.topics.describe(topic).size() + 1);
            case 1 -> scene.east.topics.set(topic, "retention.ms=" + (1 + random.nextInt(100)) * 86_400_000L);
            default -> scene.east.topics.set(topic, "max.message.bytes=" + (1_048_588 + random.nextInt(2) * 1_000_000));
        }
    }

    private <T> T anyOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void forAWhile(Wait.Step end) throws Exception {
        Thread.sleep(2000 + random.nextInt(6000));
        end.run();
    }

    private void restart(Cluster cluster) throws Exception {
        Broker broker = anyOf(cluster.brokers);
        if (random.nextBoolean()) {
            broker.kill();
        } else {
            broker.stop();
        }
        cluster.heal();
    }

    private void moveLeaders(Cluster cluster) throws Exception {
        for (String topic : List.of(anyOf(workload.topics()), "__transaction_state", "__consumer_offsets")) {
            for (TopicPartition partition : cluster.topics.partitions(topic)) {
                cluster.topics.moveLeader(partition);
            }
        }
    }

    private void denyTopic() throws Exception {
        AclOperation operation =
                anyOf(List.of(AclOperation.ALL, AclOperation.ALL, AclOperation.READ, AclOperation.DESCRIBE_CONFIGS));
        forAWhile(mirror.denyOnSource(ResourceType.TOPIC, anyOf(workload.topics()), operation));
    }

    private void killMirror() throws Exception {
        mirror.kill();
        mirror.start();
    }
}
