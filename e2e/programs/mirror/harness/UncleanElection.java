package harness;

import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** A topic of the source that loses records after they were copied. Only this class writes to it. */
public class UncleanElection {
    protected static final int KEPT = 100;
    protected static final int LOST = 100;
    /** New records of each partition: the log grows past its former end, or doesn't reach it. */
    protected static final List<Integer> NEW = List.of(200, 50);

    public final String topic;
    protected final Cluster source;
    protected List<List<Row>> before;

    public UncleanElection(Cluster source, String topic) throws Exception {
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

    /** Writes records that only broker 2 has. Returns all records. */
    public List<List<Row>> prepare() throws Exception {
        source.broker(3).stop();
        write(List.of(LOST, LOST));
        before = source.records.read(topic, IsolationLevel.READ_COMMITTED);
        return before;
    }

    /** Lets broker 3 lead, and writes other records at the same offsets. */
    public void elect() throws Exception {
        source.broker(2).kill();
        source.broker(3).start();
        for (TopicPartition partition : source.topics.partitions(topic)) {
            source.topics.elect(ElectionType.UNCLEAN, partition, 3);
        }
        source.broker(2).start();
        write(NEW);
        source.heal();
    }
}
