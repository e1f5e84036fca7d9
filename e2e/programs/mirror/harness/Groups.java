package harness;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** The positions of a cluster's consumer groups. */
public final class Groups {
    private final Admin admin;

    Groups(Admin admin) {
        this.admin = admin;
    }

    public void commit(String group, TopicPartition partition, long offset) throws Exception {
        commit(group, Map.of(partition, offset));
    }

    public void commit(String group, Map<TopicPartition, Long> offsets) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
        offsets.forEach((partition, offset) -> positions.put(partition, new OffsetAndMetadata(offset)));
        store(group, positions);
    }

    /** Commits the end of a partition with its leader epoch, as a consumer does that has read everything. */
    public void commitEnd(String group, TopicPartition partition) throws Exception {
        ListOffsetsResultInfo end = admin.listOffsets(Map.of(partition, OffsetSpec.latest()))
                .partitionResult(partition)
                .get();
        Wait.expect(end.leaderEpoch().isPresent(), partition + " has no leader epoch");
        store(group, Map.of(partition, new OffsetAndMetadata(end.offset(), end.leaderEpoch(), "")));
    }

    private void store(String group, Map<TopicPartition, OffsetAndMetadata> positions) throws Exception {
        Wait.until(
                group + " has its positions",
                () -> admin.alterConsumerGroupOffsets(group, positions).all().get());
    }

    public Map<TopicPartition, Long> positions(String group) throws Exception {
        Map<TopicPartition, Long> positions = new HashMap<>();
        admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get()
                .forEach((partition, position) -> {
                    if (position != null) {
                        positions.put(partition, position.offset());
                    }
                });
        return positions;
    }

    public long position(String group, TopicPartition partition) throws Exception {
        Long position = positions(group).get(partition);
        Wait.expect(position != null, group + " has no position in " + partition);
        return position;
    }

    /** Waits until Kafka has deleted the positions that nobody has stored again since now. */
    public void awaitExpiry(String unusedGroup, TopicPartition partition) throws Exception {
        commit(unusedGroup, partition, 0);
        Wait.until("positions expire", Wait.patience.plus(Duration.ofMinutes(1)), () -> {
            Wait.expect(positions(unusedGroup).isEmpty(), "they still exist");
        });
    }
}
