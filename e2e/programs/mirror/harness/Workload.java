package harness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;

/** The applications of the differential test. The source's log is the truth, so writes may fail. */
public final class Workload {
    private static final List<String> COMPRESSIONS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    /** The value of a record without key and headers whose batch is as large as Kafka's default limit. */
    private static final int LARGEST_VALUE = 1_048_516;

    private static final int KEYS = 500;
    private static final long PAUSE_MILLIS = 200;

    /** Has overlapping transactions that commit and abort, and records without a transaction. */
    public final String orders;
    /** Has records of all sizes and compressions. */
    public final String events;
    /** Is compacted. The times of its records increase, so they tell the order of writing. */
    public final String table;
    /** Records that the source has acknowledged, and not aborted. */
    public final AtomicLong committed = new AtomicLong();

    private final Scene scene;
    /** Records that each writer sends between two pauses, on average. */
    private final int burst;

    private final List<Background> writers = new ArrayList<>();
    private final List<Producer<byte[], byte[]>> producers = new ArrayList<>();
    private final AtomicLong tableTime =
            new AtomicLong(System.currentTimeMillis() - Duration.ofDays(1).toMillis());
    private final Callback count = (written, error) -> committed.addAndGet(error == null ? 1 : 0);

    public Workload(Scene scene, int burst) throws Exception {
        this.scene = scene;
        this.burst = burst;
        orders = scene.east.topics.create(scene.name("orders"), 3);
        events = scene.east.topics.create(scene.name("events"), 3);
        String[] eager = {
            "cleanup.policy=compact",
            "segment.ms=10000",
            "min.cleanable.dirty.ratio=0.01",
            "delete.retention.ms=604800000"
        };
        table = scene.east.topics.create(scene.name("table"), 2, eager);
    }

    public List<String> topics() {
        return List.of(orders, events, table);
    }

    public void start(Random seeds) {
        for (String compression : List.of("none", "lz4", "zstd")) {
            Transactions transactions = new Transactions(compression, new Random(seeds.nextLong()));
            writers.add(new Background(PAUSE_MILLIS, transactions::writeOne));
        }
        var mixed = COMPRESSIONS.stream().map(this::producer).toList();
        Random forEvents = new Random(seeds.nextLong());
        writers.add(new Background(PAUSE_MILLIS, () -> writeEvents(mixed, forEvents)));
        var updater = producer("snappy");
        Random forTable = new Random(seeds.nextLong());
        writers.add(new Background(PAUSE_MILLIS, () -> writeTable(updater, forTable)));
    }

    public void finish() throws Exception {
        for (Background writer : writers) {
            writer.finish();
        }
        synchronized (producers) {
            producers.forEach(producer -> producer.close(Wait.patience));
        }
    }

    private Producer<byte[], byte[]> producer(String compression) {
        return keep(scene.east.records.producer(
                "compression.type=" + compression, "max.in.flight.requests.per.connection=1"));
    }

    private Producer<byte[], byte[]> keep(Producer<byte[], byte[]> producer) {
        synchronized (producers) {
            producers.add(producer);
        }
        return producer;
    }

    private void writeEvents(List<Producer<byte[], byte[]>> mixed, Random random) {
        for (int left = random.nextInt(4 * burst); left > 0; left--) {
            var producer = mixed.get(random.nextInt(mixed.size()));
            producer.send(anyRecord(producer, random.nextInt(10) == 0 ? orders : events, random), count);
        }
        if (random.nextInt(40) == 0) {
            int size = random.nextBoolean() ? LARGEST_VALUE : random.nextInt(LARGEST_VALUE);
            mixed.get(0).send(new ProducerRecord<>(events, text(random, size)), count);
        }
        mixed.forEach(Producer::flush);
    }

    private void writeTable(Producer<byte[], byte[]> producer, Random random) {
        for (int left = random.nextInt(burst); left > 0; left--) {
            byte[] value = random.nextInt(10) == 0 ? null : text(random, random.nextInt(100));
            producer.send(
                    new ProducerRecord<>(
                            table, null, tableTime.incrementAndGet(), Records.bytes("k" + random.nextInt(KEYS)), value),
                    count);
        }
        producer.flush();
    }

    private static ProducerRecord<byte[], byte[]> anyRecord(
            Producer<byte[], byte[]> producer, String topic, Random random) {
        int partition = random.nextInt(producer.partitionsFor(topic).size());
        long time = System.currentTimeMillis() - random.nextInt(100_000);
        var record = new ProducerRecord<>(
                topic,
                partition,
                time,
                anyBytes(random, 20),
                anyBytes(random, random.nextInt(500) == 0 ? 20_000 : 200));
        for (int left = random.nextInt(3); left > 0; left--) {
            record.headers().add("h" + random.nextInt(2), anyBytes(random, 10));
        }
        return record;
    }

    private static byte[] anyBytes(Random random, int most) {
        return switch (random.nextInt(20)) {
            case 0 -> null;
            case 1 -> new byte[0];
            default -> text(random, random.nextInt(most));
        };
    }

    private static byte[] text(Random random, int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        for (int index = 0; index < size; index++) {
            bytes[index] = (byte) ('a' + (bytes[index] & 7));
        }
        return bytes;
    }

    /** One instance of a transactional application. */
    private final class Transactions {
        private final String compression;
        private final Random random;
        private Producer<byte[], byte[]> producer;

        Transactions(String compression, Random random) {
            this.compression = compression;
            this.random = random;
        }

        void writeOne() throws InterruptedException {
            try {
                if (producer == null) {
                    producer = keep(scene.east.records.producer(
                            "compression.type=" + compression, "transactional.id=" + scene.name(compression)));
                    producer.initTransactions();
                }
                transact();
            } catch (KafkaException | IllegalStateException failed) {
                producer.close(Duration.ZERO);
                producer = null;
            }
        }

        private void transact() throws InterruptedException {
            producer.beginTransaction();
            int records = 0;
            for (int parts = 1 + random.nextInt(3); parts > 0; parts--) {
                for (int left = random.nextInt(2 * burst); left > 0; left--, records++) {
                    producer.send(anyRecord(producer, orders, random));
                }
                producer.flush();
                Thread.sleep(random.nextInt(200));
            }
            if (random.nextInt(3) == 0) {
                producer.abortTransaction();
            } else {
                producer.commitTransaction();
                committed.addAndGet(records);
            }
        }
    }
}
