package harness;

import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;

/** The topics of a cluster. Settings are written as `name=value`. */
public final class Topics {
    private final Admin admin;

    Topics(Admin admin) {
        this.admin = admin;
    }

    public static Map<String, String> parse(String... settings) {
        var pairs = Arrays.stream(settings).map(setting -> setting.split("=", 2));
        return pairs.collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    }

    public String create(String topic, int partitions, String... settings) throws Exception {
        return create(new NewTopic(topic, Optional.of(partitions), Optional.empty()).configs(parse(settings)));
    }

    /** Creates a topic with the given replicas for each partition. */
    public String createOn(String topic, List<List<Integer>> replicas, String... settings) throws Exception {
        Map<Integer, List<Integer>> assignment = new HashMap<>();
        replicas.forEach(brokers -> assignment.put(assignment.size(), brokers));
        return create(new NewTopic(topic, assignment).configs(parse(settings)));
    }

    private String create(NewTopic topic) throws Exception {
        admin.createTopics(List.of(topic)).all().get();
        Wait.until(topic.name() + " has leaders", () -> ends(topic.name(), IsolationLevel.READ_UNCOMMITTED));
        return topic.name();
    }

    public void delete(String topic) throws Exception {
        admin.deleteTopics(List.of(topic)).all().get();
    }

    public boolean exists(String topic) throws Exception {
        return admin.listTopics().names().get().contains(topic);
    }

    public List<TopicPartitionInfo> describe(String topic) throws Exception {
        return admin.describeTopics(List.of(topic))
                .allTopicNames()
                .get()
                .get(topic)
                .partitions();
    }

    public List<TopicPartition> partitions(String topic) throws Exception {
        return describe(topic).stream()
                .map(info -> new TopicPartition(topic, info.partition()))
                .toList();
    }

    public void grow(String topic, int partitions) throws Exception {
        admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(partitions)))
                .all()
                .get();
    }

    /** Changes settings. Brokers apply them a moment later. */
    public void set(String topic, String... settings) throws Exception {
        var entries = parse(settings).entrySet().stream().map(pair -> new ConfigEntry(pair.getKey(), pair.getValue()));
        var changes = entries.map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
                .toList();
        admin.incrementalAlterConfigs(Map.of(resource(topic), changes)).all().get();
    }

    /** The effective value. */
    public String setting(String topic, String name) throws Exception {
        return admin.describeConfigs(List.of(resource(topic)))
                .all()
                .get()
                .get(resource(topic))
                .get(name)
                .value();
    }

    public void awaitSettings(String topic, String... settings) throws Exception {
        Wait.until(topic + " has its settings", () -> {
            for (var setting : parse(settings).entrySet()) {
                expectEqual(setting.getKey(), setting.getValue(), setting(topic, setting.getKey()));
            }
        });
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    public Map<TopicPartition, Long> ends(String topic, IsolationLevel isolation) throws Exception {
        return offsets(partitions(topic), OffsetSpec.latest(), isolation);
    }

    /** Sum of the ends of all partitions. Markers and records of open transactions count. */
    public long size(String topic) throws Exception {
        return ends(topic, IsolationLevel.READ_UNCOMMITTED).values().stream()
                .mapToLong(end -> end)
                .sum();
    }

    public long start(TopicPartition partition) throws Exception {
        return offsets(List.of(partition), OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED)
                .get(partition);
    }

    public Map<TopicPartition, Long> offsets(List<TopicPartition> partitions, OffsetSpec spec, IsolationLevel isolation)
            throws Exception {
        var question = partitions.stream().collect(Collectors.toMap(partition -> partition, partition -> spec));
        Map<TopicPartition, Long> offsets = new HashMap<>();
        var answer = admin.listOffsets(question, new ListOffsetsOptions(isolation))
                .all()
                .get();
        answer.forEach((partition, found) -> offsets.put(partition, found.offset()));
        return offsets;
    }

    public void deleteBefore(TopicPartition partition, long offset) throws Exception {
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset)))
                .all()
                .get();
    }

    /** Gives the lead of a partition to another replica. */
    public void moveLeader(TopicPartition partition) throws Exception {
        TopicPartitionInfo before = describe(partition.topic()).get(partition.partition());
        int leader = before.leader() == null ? -1 : before.leader().id();
        var replicas = before.replicas().stream().map(Node::id);
        List<Integer> order = replicas.sorted((one, other) -> Boolean.compare(one == leader, other == leader))
                .toList();
        admin.alterPartitionReassignments(Map.of(partition, Optional.of(new NewPartitionReassignment(order))))
                .all()
                .get();
        elect(ElectionType.PREFERRED, partition, order.get(0));
    }

    public void elect(ElectionType type, TopicPartition partition, int expected) throws Exception {
        Wait.until("broker " + expected + " leads " + partition, () -> {
            admin.electLeaders(type, Set.of(partition)).partitions().get();
            Node leader = describe(partition.topic()).get(partition.partition()).leader();
            expect(leader != null && leader.id() == expected, "the leader is " + leader);
        });
    }

    boolean areInSync() throws Exception {
        var names = admin.listTopics(new ListTopicsOptions().listInternal(true))
                .names()
                .get();
        var topics = admin.describeTopics(names).allTopicNames().get().values().stream();
        return topics.flatMap(topic -> topic.partitions().stream())
                .allMatch(info -> info.isr().size() == info.replicas().size());
    }
}
