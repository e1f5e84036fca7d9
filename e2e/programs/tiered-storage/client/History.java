import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Writes and judges numbered records with Kafka's own clients: `History COMMAND SETTINGS TOPIC ARGUMENT`. Each command
 * prints one number. One whose argument is a path runs until that file exists.
 */
public final class History {
    private static final int ABORTED = -1;
    private static final int RECORD_BYTES = 10_000;
    private static final int TRANSACTION_RECORDS = 200;
    private static final Duration POLL = Duration.ofMillis(200);
    private static final long PATIENCE_MS = 120_000;

    private final Properties settings = new Properties();
    private final Random random = new Random(1);
    private final String topic;

    private History(String topic) {
        this.topic = topic;
    }

    public static void main(String[] words) throws Exception {
        History history = new History(words[2]);
        try (InputStream file = Files.newInputStream(Path.of(words[1]))) {
            history.settings.load(file);
        }

        System.out.println(
                switch (words[0]) {
                    case "transactions" -> history.writeTransactions(Integer.parseInt(words[3]));
                    case "segments" -> history.writeSegments(Integer.parseInt(words[3]));
                    case "steady" -> history.writeSteadily(Path.of(words[3]));
                    case "read" -> history.read(Integer.parseInt(words[3]));
                    case "oldest" -> history.longestWaitForOldest(Path.of(words[3]));
                    case "elect" -> history.longestElection(Path.of(words[3]));
                    default -> throw new IllegalArgumentException(words[0]);
                });
    }

    private KafkaProducer<byte[], byte[]> producer() {
        settings.put("batch.size", "500000");
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private KafkaConsumer<byte[], byte[]> consumer() {
        settings.put("isolation.level", "read_committed");
        settings.put("auto.offset.reset", "none");
        return new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private byte[] value(int number, int size) {
        byte[] value = new byte[size];
        random.nextBytes(value);
        return ByteBuffer.wrap(value).putInt(number).array();
    }

    /** Commits this many records, and aborts one transaction for every five. */
    private long writeTransactions(int count) {
        settings.put("transactional.id", topic);
        try (var producer = producer()) {
            int partitions = producer.partitionsFor(topic).size();
            producer.initTransactions();

            int next = 0;
            for (int transaction = 0; next < count; transaction++) {
                boolean aborts = transaction % 6 == 1;
                producer.beginTransaction();
                for (int index = 0; index < TRANSACTION_RECORDS && next < count; index++) {
                    byte[] value = value(aborts ? ABORTED : next++, RECORD_BYTES);
                    producer.send(new ProducerRecord<>(topic, index % partitions, null, value));
                }

                producer.flush();
                if (aborts) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
            return next;
        }
    }

    /** Each record is 2 s later than the last of its partition, so it begins a segment if `segment.ms` is 1000. */
    private long writeSegments(int count) {
        try (var producer = producer()) {
            int partitions = producer.partitionsFor(topic).size();
            long begin = System.currentTimeMillis() - Duration.ofDays(1).toMillis();

            for (int number = 0; number < count; number++) {
                long time = begin + 2_000L * (number / partitions);
                producer.send(new ProducerRecord<>(topic, number % partitions, time, null, value(number, 100)));
                if (number % partitions == partitions - 1) {
                    producer.flush();
                }
            }
            return count;
        }
    }

    /** Returns the number of records. It ends with an exception at the first write that fails. */
    private long writeSteadily(Path stop) throws Exception {
        try (var producer = producer()) {
            int next = 0;
            while (!Files.exists(stop)) {
                producer.send(new ProducerRecord<>(topic, value(next++, RECORD_BYTES)))
                        .get();
                Thread.sleep(100);
            }
            return next;
        }
    }

    private List<TopicPartition> partitions(KafkaConsumer<?, ?> consumer) {
        return consumer.partitionsFor(topic).stream()
                .map(info -> new TopicPartition(topic, info.partition()))
                .toList();
    }

    /** Reads from offset 0. It ends with an exception unless each number below `count` is there exactly once. */
    private long read(int count) {
        try (var consumer = consumer()) {
            List<TopicPartition> partitions = partitions(consumer);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            consumer.assign(partitions);
            partitions.forEach(partition -> consumer.seek(partition, 0));

            BitSet seen = new BitSet();
            long lastRecord = System.currentTimeMillis();
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                    int number = ByteBuffer.wrap(record.value()).getInt();
                    require(number != ABORTED && !seen.get(number), "record " + number + " is aborted or a duplicate");
                    seen.set(number);
                    lastRecord = System.currentTimeMillis();
                }
                require(
                        System.currentTimeMillis() - lastRecord < PATIENCE_MS,
                        "no more records after " + seen.cardinality());
            }

            require(
                    seen.cardinality() == count && seen.length() == count,
                    seen.cardinality() + " of " + count + " records");
            return count;
        }
    }

    /** Reads offset 0 of one partition after the other, and returns the longest wait in milliseconds. */
    private long longestWaitForOldest(Path stop) throws InterruptedException {
        try (var consumer = consumer()) {
            List<TopicPartition> partitions = partitions(consumer);

            long longest = 0;
            for (int turn = 0; !Files.exists(stop); turn++) {
                TopicPartition partition = partitions.get(turn % partitions.size());
                consumer.assign(List.of(partition));
                consumer.seek(partition, 0);

                long begin = System.currentTimeMillis();
                while (consumer.poll(POLL).isEmpty()) {
                    require(System.currentTimeMillis() - begin < PATIENCE_MS, partition + " can't be read");
                }
                // The first reads include the start of this JVM.
                if (turn >= partitions.size()) {
                    longest = Math.max(longest, System.currentTimeMillis() - begin);
                }
                Thread.sleep(100);
            }
            return longest;
        }
    }

    /** Lets brokers 100 and 101 lead partition 0 in turn, and returns the longest time until the new leader answers. */
    private long longestElection(Path stop) throws Exception {
        TopicPartition partition = new TopicPartition(topic, 0);
        // A request to the broker that is killed must not count as a slow election.
        settings.put("request.timeout.ms", "2000");

        try (Admin admin = Admin.create(settings)) {
            long longest = 0;
            for (int turn = 0; !Files.exists(stop); turn++) {
                List<Integer> order = turn % 2 == 0 ? List.of(101, 100) : List.of(100, 101);
                var reassignment = Optional.of(new NewPartitionReassignment(order));
                admin.alterPartitionReassignments(Map.of(partition, reassignment))
                        .all()
                        .get();

                long begin = System.currentTimeMillis();
                admin.electLeaders(ElectionType.PREFERRED, Set.of(partition))
                        .partitions()
                        .get();
                while (leader(admin) != order.get(0)) {
                    require(System.currentTimeMillis() - begin < PATIENCE_MS, "the leader doesn't change");
                    Thread.sleep(50);
                }
                admin.listOffsets(Map.of(partition, OffsetSpec.latest())).all().get();

                longest = Math.max(longest, System.currentTimeMillis() - begin);
                Thread.sleep(1_000);
            }
            return longest;
        }
    }

    private int leader(Admin admin) throws Exception {
        return admin.describeTopics(List.of(topic))
                .allTopicNames()
                .get()
                .get(topic)
                .partitions()
                .get(0)
                .leader()
                .id();
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalStateException(otherwise);
        }
    }
}
