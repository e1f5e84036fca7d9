package mirror;

import harness.Cluster;
import harness.Listener;
import harness.Topics;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** Copies records over TLS and in transactions, so that the brokers' JVMs have compiled what a mirror uses. */
final class WarmUp {
    private static final int RECORDS = 200_000;
    private static int runs;

    private WarmUp() {}

    static void run(Cluster source, Cluster target, List<TopicPartition> partitions, String compression)
            throws Exception {
        String topic = target.topics.create("warm-up-" + ++runs, partitions.size());
        Map<String, String> settings = new HashMap<>(target.tlsClient(Listener.MTLS));
        settings.putAll(
                Topics.parse("transactional.id=warm-up", "batch.size=131072", "compression.type=" + compression));
        try (var consumer = source.records.consumer(IsolationLevel.READ_COMMITTED, source.tlsClient(Listener.MTLS));
                var producer = target.records.producer(settings)) {
            consumer.assign(partitions);
            producer.initTransactions();
            for (int copied = 0; copied < RECORDS; ) {
                producer.beginTransaction();
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    producer.send(new ProducerRecord<>(topic, record.partition(), record.key(), record.value()));
                    copied++;
                }
                producer.commitTransaction();
            }
        }
        target.topics.delete(topic);
    }
}
