package mirror;

import static harness.Wait.expectEqual;

import harness.Cluster;
import harness.Row;
import harness.Wait;
import java.util.List;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** Compares what consumers read on the two sides of a mirror. */
final class Copies {
    private final Mirror mirror;

    Copies(Mirror mirror) {
        this.mirror = mirror;
    }

    private String copyOf(String topic) {
        return mirror.spec.topicPrefix() + topic;
    }

    /** Waits until the mirror is green, and the copies are equal. */
    void awaitExact(String... topics) throws Exception {
        mirror.status.awaitGreen();
        awaitEqual(topics);
    }

    /** Waits until the copies have the committed records of their originals, to which nobody writes any more. */
    void awaitEqual(String... topics) throws Exception {
        for (String topic : topics) {
            awaitRows(
                    topic,
                    Wait.value(
                            topic + " is read",
                            () -> mirror.source.records.read(topic, IsolationLevel.READ_COMMITTED)));
        }
    }

    /** Waits until the copy has these records in its partitions. */
    void awaitRows(String topic, List<List<Row>> expected) throws Exception {
        Wait.until("the copy of " + topic + " is right", () -> {
            mirror.keepRunning();
            long records = expected.stream().mapToLong(List::size).sum();
            long size = mirror.target.topics.size(copyOf(topic));
            Wait.expect(size >= records, "it has " + size + " offsets for " + records + " records");
            expectRows(topic, expected, IsolationLevel.READ_COMMITTED);
        });
    }

    /** Expects that a consumer with Kafka's default settings reads each record once. */
    void expectNothingAborted(String topic) throws Exception {
        expectRows(
                topic,
                mirror.source.records.read(topic, IsolationLevel.READ_COMMITTED),
                IsolationLevel.READ_UNCOMMITTED);
    }

    private void expectRows(String topic, List<List<Row>> expected, IsolationLevel isolation) throws Exception {
        List<List<Row>> found = mirror.target.records.read(copyOf(topic), isolation);
        expectEqual("the number of partitions", expected.size(), found.size());
        for (int partition = 0; partition < found.size(); partition++) {
            Row.expectSame(
                    "with " + isolation + ", partition " + partition, expected.get(partition), found.get(partition));
        }
    }

    /** Waits until more records arrive. */
    void awaitGrowth(String topic) throws Exception {
        long before = Wait.value(topic + " has a copy", () -> mirror.target.topics.size(copyOf(topic)));
        Wait.until("the copy of " + topic + " grows", () -> {
            mirror.keepRunning();
            Wait.expect(mirror.target.topics.size(copyOf(topic)) > before + 10, "it doesn't");
        });
    }

    void awaitGroup(String group, String topic) throws Exception {
        Wait.until(group + " has followed", () -> expectGroup(group, topic));
    }

    /** Expects that a group would read the same records of partition 0 on both sides. */
    void expectGroup(String group, String topic) throws Exception {
        Row.expectSame(
                "what " + group + " reads next",
                unread(mirror.source, group, topic),
                unread(mirror.target, group, copyOf(topic)));
    }

    static List<Row> unread(Cluster cluster, String group, String topic) throws Exception {
        TopicPartition partition = new TopicPartition(topic, 0);
        long position = cluster.groups.position(group, partition);
        Wait.expect(
                position >= cluster.topics.start(partition),
                group + " is before the start of the log on " + cluster.name);
        Wait.expect(position <= cluster.topics.size(topic), group + " is after the end of the log on " + cluster.name);
        return Row.from(cluster.records.read(topic), position);
    }
}
