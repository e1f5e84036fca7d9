import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates topics, writes records with chosen timestamps, and commits offsets. A group has the name of its topic. */
final class Logs {
    private static final String VALUE = "x".repeat(100);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final long RETRY_PAUSE_MS = 200;

    final Admin admin;
    final KafkaProducer<String, String> producer;
    private final Properties connection;

    Logs(Properties connection) {
        this.connection = connection;
        this.admin = Admin.create(connection);
        this.producer = producer(Map.of());
    }

    static long minutesAgo(int minutes) {
        return System.currentTimeMillis() - Duration.ofMinutes(minutes).toMillis();
    }

    static TopicPartition first(String topic) {
        return new TopicPartition(topic, 0);
    }

    static void write(KafkaProducer<String, String> writer, String topic, String key, long time, int count) {
        for (int index = 0; index < count; index++) {
            writer.send(new ProducerRecord<>(topic, 0, time, key, VALUE));
        }
    }

    Properties settings(Map<String, String> more) {
        Properties settings = new Properties();
        settings.putAll(connection);
        settings.putAll(more);
        return settings;
    }

    KafkaProducer<String, String> producer(Map<String, String> more) {
        return new KafkaProducer<>(settings(more), new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(Map<String, String> more) {
        Map<String, String> all = new HashMap<>(more);
        all.put("enable.auto.commit", "false");
        all.put("isolation.level", "read_committed");
        return new KafkaConsumer<>(settings(all), new StringDeserializer(), new StringDeserializer());
    }

    void create(String topic, int partitions, Map<String, String> config) throws Exception {
        NewTopic wanted = new NewTopic(topic, partitions, (short) 3).configs(config);
        admin.createTopics(List.of(wanted)).all().get();
        producer.partitionsFor(topic);
    }

    void write(String topic, String key, long time, int count) {
        write(producer, topic, key, time, count);
    }

    void commit(String group, String topic, long offset) throws Exception {
        producer.flush();
        var offsets = Map.of(first(topic), new OffsetAndMetadata(offset));

        // The coordinator may not know a new topic yet.
        while (true) {
            try {
                admin.alterConsumerGroupOffsets(group, offsets).all().get();
                return;
            } catch (ExecutionException error) {
                if (!(error.getCause() instanceof RetriableException)) {
                    throw error;
                }
                Thread.sleep(RETRY_PAUSE_MS);
            }
        }
    }

    /** The timestamp of the first record that a consumer gets from this offset on. */
    long firstTime(String topic, long offset) {
        producer.flush();
        try (var consumer = consumer(Map.of())) {
            consumer.assign(List.of(first(topic)));
            consumer.seek(first(topic), offset);
            return consumer.poll(READ_TIMEOUT).iterator().next().timestamp();
        }
    }
}
