package ledger;

import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.TimeoutException;

/** Sends the requests of kafka-rules.txt. Kafka's own tools refuse some of them before Kafka can answer. */
public final class Partition {
    private static final TopicPartition ID = new TopicPartition("rules", 0);

    private Partition() {}

    /** The arguments are the client's settings, the request, and its argument. */
    public static void main(String[] arguments) throws Exception {
        Properties settings = new Properties();
        try (Reader reader = Files.newBufferedReader(Path.of(arguments[0]))) {
            settings.load(reader);
        }

        try (Admin admin = Admin.create(settings)) {
            switch (arguments[1]) {
                case "describe" -> System.out.println(describe(admin));
                case "cancel" -> reassign(admin, Optional.empty());
                case "reassign" -> reassign(admin, Optional.of(new NewPartitionReassignment(ids(arguments[2]))));
                case "elect" -> elect(admin, arguments[2]);
                default -> throw new IllegalArgumentException(arguments[1]);
            }
        } catch (ExecutionException error) {
            if (error.getCause() instanceof TimeoutException) {
                throw error;
            }
            System.out.println("rejected");
        }
    }

    private static List<Integer> ids(String list) {
        return Arrays.stream(list.split(",")).map(Integer::valueOf).toList();
    }

    private static void reassign(Admin admin, Optional<NewPartitionReassignment> target) throws Exception {
        admin.alterPartitionReassignments(Map.of(ID, target)).all().get();
    }

    private static void elect(Admin admin, String name) throws Exception {
        ElectionType type = name.equals("unclean") ? ElectionType.UNCLEAN : ElectionType.PREFERRED;
        admin.electLeaders(type, Set.of(ID)).all().get();
    }

    private static String describe(Admin admin) throws Exception {
        var topics = admin.describeTopics(List.of(ID.topic())).allTopicNames().get();
        TopicPartitionInfo partition = topics.get(ID.topic()).partitions().get(0);
        boolean hasLeader = partition.leader() != null && partition.leader().id() >= 0;

        List<String> fields = new ArrayList<>();
        if (hasLeader) {
            fields.add("leader=" + partition.leader().id());
        }
        add(fields, "replicas", partition.replicas().stream().map(Node::id));
        add(fields, "isr", partition.isr().stream().map(Node::id).sorted());
        add(fields, "elr", partition.elr().stream().map(Node::id).sorted());
        add(fields, "last", partition.lastKnownElr().stream().map(Node::id));

        var moves = admin.listPartitionReassignments().reassignments().get();
        PartitionReassignment move = moves.get(ID);
        if (move != null) {
            add(fields, "adding", move.addingReplicas().stream());
            add(fields, "removing", move.removingReplicas().stream());
        }

        if (partition.isr().size() == partition.replicas().size()) {
            var ends = admin.listOffsets(Map.of(ID, OffsetSpec.latest()));
            fields.add("records=" + ends.partitionResult(ID).get().offset());
        }
        return String.join(" ", fields);
    }

    private static void add(List<String> fields, String name, Stream<Integer> ids) {
        String list = ids.map(String::valueOf).collect(Collectors.joining(","));
        if (!list.isEmpty()) {
            fields.add(name + "=" + list);
        }
    }
}
