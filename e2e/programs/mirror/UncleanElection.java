package mirror;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** A topic of the source that loses records after they were copied. Only this class writes to it. */
final class UncleanElection {
    private static final int KEPT = 100;
    private static final int LOST = 100;
    /** New records of each partition: the log grows past its former end, or doesn't reach it. */
    private static final List<Integer> NEW = List.of(200, 50);

    final String topic;
    private final Cluster source;
    private List<List<Row>> before;

    UncleanElection(Cluster source, String topic) throws Exception {
        this.source = source;
        this.topic =
                source.topics.createOn(topic, Collections.nCopies(NEW.size(), List.of(2, 3)), "min.insync.replicas=1");
        write(List.of(KEPT, KEPT));
    }

    private void write(List<Integer> counts) throws Exception {
        for (TopicPartition partition : source.topics.partitions(topic)) {
            source.records.write(partition, counts.get(partition.partition()), 20);
        }
    }

    /** Writes records that only broker 2 and the copy have. */
    void prepare(Mirror mirror) throws Exception {
        mirror.copies.awaitRows(topic, prepare());
    }

    /** The same without a mirror. Returns all records. */
    List<List<Row>> prepare() throws Exception {
        source.broker(3).stop();
        write(List.of(LOST, LOST));
        before = source.records.read(topic, IsolationLevel.READ_COMMITTED);
        return before;
    }

    /** Lets broker 3 lead, and writes other records at the same offsets. */
    void elect() throws Exception {
        source.broker(2).kill();
        source.broker(3).start();
        for (TopicPartition partition : source.topics.partitions(topic)) {
            source.topics.elect(ElectionType.UNCLEAN, partition, 3);
        }
        source.broker(2).start();
        write(NEW);
        source.heal();
    }

    /** Expects that a group that had read the lost records of partition 0 continues with the first new one. */
    void expectRewound(Mirror mirror, String group) throws Exception {
        List<Row> all =
                source.records.read(topic, IsolationLevel.READ_COMMITTED).get(0);
        Wait.until(
                group + " is before the new records",
                () -> Row.expectSame(
                        "what " + group + " reads next",
                        Row.from(all, KEPT),
                        Copies.unread(mirror.target, group, topic)));
    }

    /** Expects that the report names exactly the lost records, and that the copy has them and all others. */
    void expectReported(Mirror mirror) throws Exception {
        List<List<Row>> expected = new ArrayList<>();
        for (List<Row> after : source.records.read(topic, IsolationLevel.READ_COMMITTED)) {
            List<Row> rows = new ArrayList<>(before.get(expected.size()));
            rows.addAll(Row.from(after, KEPT));
            expected.add(rows);
        }
        mirror.copies.awaitRows(topic, expected);
        for (TopicPartition partition : source.topics.partitions(topic)) {
            String loss = "%s: the other cluster has lost its records at offsets %d to %d, which exist only here";
            mirror.status.awaitLoss(loss.formatted(partition, KEPT, KEPT + LOST - 1));
        }
        List<String> lost = mirror.status.last().lost();
        Wait.expect(lost.size() == NEW.size(), "more is reported as lost: " + lost);
    }
}
