package harness;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Writes and reads the records of a cluster with Kafka's own clients. */
public final class Records {
    public static final String FIRST_KEY = "first";
    public static final String SECOND_KEY = "second";

    private static final AtomicLong NEXT = new AtomicLong();
    private final Cluster cluster;

    Records(Cluster cluster) {
        this.cluster = cluster;
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** A record unlike all others. Its value begins with a serial number. */
    public static ProducerRecord<byte[], byte[]> unique(TopicPartition partition, int size) {
        byte[] number = bytes("n" + NEXT.incrementAndGet());
        return new ProducerRecord<>(partition.topic(), partition.partition(), number, Arrays.copyOf(number, size));
    }

    public Producer<byte[], byte[]> producer(String... settings) {
        return producer(Topics.parse(settings));
    }

    public Producer<byte[], byte[]> producer(Map<String, String> settings) {
        Map<String, Object> all = cluster.client(Map.of("max.request.size", 30 << 20, "metadata.max.age.ms", 10_000));
        all.putAll(settings);
        return new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer());
    }

    public Consumer<byte[], byte[]> consumer(IsolationLevel isolation, Map<String, String> settings) {
        Map<String, Object> all = cluster.client(settings);
        all.putAll(Map.of("isolation.level", isolation.toString(), "auto.offset.reset", "earliest"));
        all.putAll(Map.of("allow.auto.create.topics", false, "max.poll.records", 5000));
        all.putIfAbsent("fetch.max.wait.ms", 20);
        return new KafkaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /** Writes small records to partition 0. */
    public void write(String topic, int count) throws Exception {
        write(new TopicPartition(topic, 0), count, 20);
    }

    public void write(TopicPartition partition, int count, int size, String... settings) throws Exception {
        write(count, index -> unique(partition, size), settings);
    }

    public void write(int count, IntFunction<ProducerRecord<byte[], byte[]>> record, String... settings)
            throws Exception {
        // A broker that doesn't know a new topic yet rejects the first batch, and may accept the second one before it.
        Map<String, String> all = new HashMap<>(Map.of("max.in.flight.requests.per.connection", "1"));
        all.putAll(Topics.parse(settings));
        try (var producer = producer(all)) {
            List<Future<RecordMetadata>> answers = new ArrayList<>();
            for (int index = 0; index < count; index++) {
                answers.add(producer.send(record.apply(index)));
            }
            producer.flush();
            for (var answer : answers) {
                answer.get();
            }
        }
    }

    /** Writes to partition 0. Without a value, the record is a tombstone. */
    public void writeKey(String topic, String key, String value) throws Exception {
        write(1, index -> new ProducerRecord<>(topic, 0, bytes(key), value == null ? null : bytes(value)));
    }

    /** Deletes the first key of {@link Scene#compactedTopic}, and waits until its tombstone is gone, too. */
    public void eraseFirstKey(String topic) throws Exception {
        writeKey(topic, FIRST_KEY, null);
        Wait.until("Kafka has removed the tombstone", () -> {
            write(topic, 1);
            Wait.expect(!hasKey(topic, FIRST_KEY), "not yet");
        });
    }

    /** Whether partition 0 has a value or a tombstone with this key. */
    public boolean hasKey(String topic, String key) throws Exception {
        return read(topic).stream().anyMatch(row -> key.equals(row.content().key()));
    }

    /** The committed records of partition 0. */
    public List<Row> read(String topic) throws Exception {
        return read(topic, IsolationLevel.READ_COMMITTED).get(0);
    }

    /** The records of each partition. */
    public List<List<Row>> read(String topic, IsolationLevel isolation) throws Exception {
        Map<TopicPartition, Long> ends = cluster.topics.ends(topic, isolation);
        List<List<Row>> rows = new ArrayList<>();
        ends.forEach((partition, end) -> rows.add(new ArrayList<>()));
        try (var consumer = consumer(isolation, Map.of())) {
            consumer.assign(ends.keySet());
            long deadline = System.nanoTime() + Wait.patience.toNanos();
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                Wait.expect(System.nanoTime() < deadline, topic + " can't be read to its end on " + cluster.name);
                consumer.poll(Duration.ofMillis(50))
                        .forEach(record -> rows.get(record.partition()).add(Row.of(record)));
            }
        }
        return rows;
    }
}
