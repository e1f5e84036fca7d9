package mirror;

import harness.Cluster;
import harness.Row;
import harness.UncleanElection;
import harness.Wait;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** An unclean election on the source of a mirror, and what the mirror has to do about it. */
final class MirroredElection extends UncleanElection {
    MirroredElection(Cluster source, String topic) throws Exception {
        super(source, topic);
    }

    /** Writes records that only broker 2 and the copy have. */
    void prepare(Mirror mirror) throws Exception {
        mirror.copies.awaitRows(topic, prepare());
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
            String loss = "%s: the source cluster has lost its records at offsets %d to %d, which exist only here";
            mirror.status.awaitLoss(loss.formatted(partition, KEPT, KEPT + LOST - 1));
        }
        List<String> lost = mirror.status.last().lost();
        Wait.expect(lost.size() == NEW.size(), "more is reported as lost: " + lost);
    }
}
