package ledger;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Properties;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * An ordinary client: `Witness TOPIC FOLDER...`. Each folder is the mounted Secret of a user, and has the name of its
 * listener. Once a second, it writes and reads through each listener, and prints `SECOND LISTENER worked`, `... lost` or
 * `... failed ERROR`. It doesn't judge.
 */
public final class Witness {
    /** Handshakes take most of the CPU time of this client. */
    private static final int PROBES_PER_CONNECTION = 10;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final TopicPartition partition;
    private final Path secret;

    /**
     * The acknowledged records that the next read must find, by offset. A log loses only its end, so the newest record
     * that was read stands for all before it.
     */
    private final TreeMap<Long, String> expected = new TreeMap<>();

    private boolean hasLost;

    private Witness(String topic, Path secret) {
        this.partition = new TopicPartition(topic, 0);
        this.secret = secret;
    }

    public static void main(String[] arguments) {
        for (String folder : List.of(arguments).subList(1, arguments.length)) {
            new Thread(new Witness(arguments[0], Path.of(folder))::run).start();
        }
    }

    private void run() {
        try {
            while (true) {
                connectAndProbe();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Reads the Secret again, as a restarted application would. Returns at the first failure. */
    private void connectAndProbe() throws InterruptedException {
        Instant begun = Instant.now();
        Producer<String, String> producer = null;

        try (Consumer<String, String> consumer = consumer()) {
            producer = producer();
            consumer.assign(List.of(partition));

            for (int probe = 0; probe < PROBES_PER_CONNECTION; probe++) {
                write(producer);
                read(consumer);
                print(begun, hasLost ? "lost" : "worked");
                hasLost = false;

                finishSecond(begun);
                begun = Instant.now();
            }
        } catch (ExecutionException | IOException | TimeoutException | RuntimeException error) {
            print(begun, "failed " + describe(error));
            finishSecond(begun);
        } finally {
            // Without a time limit, it would wait for a record that Kafka doesn't accept.
            if (producer != null) {
                producer.close(Duration.ZERO);
            }
        }
    }

    private void write(Producer<String, String> producer)
            throws ExecutionException, InterruptedException, TimeoutException {
        String value = UUID.randomUUID().toString();
        var record = new ProducerRecord<String, String>(partition.topic(), partition.partition(), null, value);
        long offset =
                producer.send(record).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).offset();

        // Kafka assigns an offset a second time only after it has lost the first record.
        if (expected.ceilingKey(offset) != null) {
            hasLost = true;
            expected.clear();
        }
        expected.put(offset, value);
    }

    private void read(Consumer<String, String> consumer) throws TimeoutException {
        Instant deadline = Instant.now().plus(TIMEOUT);
        long newest = expected.lastKey();
        TreeMap<Long, String> found = new TreeMap<>();

        consumer.seek(partition, expected.firstKey());
        while (found.ceilingKey(newest) == null) {
            if (Instant.now().isAfter(deadline)) {
                throw new TimeoutException("offset " + newest + " is acknowledged, but can't be read");
            }
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
                found.put(record.offset(), record.value());
            }
        }

        hasLost |= !found.entrySet().containsAll(expected.entrySet());
        expected.headMap(newest).clear();
    }

    private Producer<String, String> producer() throws IOException {
        Properties settings = settings();
        settings.setProperty("acks", "all");
        settings.setProperty("linger.ms", "0");
        settings.setProperty("max.block.ms", Long.toString(TIMEOUT.toMillis()));
        settings.setProperty("delivery.timeout.ms", Long.toString(TIMEOUT.toMillis()));
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    private Consumer<String, String> consumer() throws IOException {
        Properties settings = settings();
        settings.setProperty("auto.offset.reset", "earliest");
        settings.setProperty("fetch.min.bytes", "1");
        settings.setProperty("fetch.max.wait.ms", "100");
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    private Properties settings() throws IOException {
        Properties settings = Settings.load(secret.resolve("client.properties"));
        settings.setProperty("request.timeout.ms", Long.toString(TIMEOUT.toMillis() / 2));

        // Metrics would be a large part of the CPU time of a client that lives for seconds.
        settings.setProperty("metric.reporters", "");
        settings.setProperty("enable.metrics.push", "false");
        return settings;
    }

    private void print(Instant begun, String outcome) {
        System.out.println(begun.getEpochSecond() + " " + secret.getFileName() + " " + outcome);
    }

    private static String describe(Throwable error) {
        Throwable cause = error;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause.getClass().getSimpleName() + ": "
                + String.valueOf(cause.getMessage()).replace('\n', ' ');
    }

    private static void finishSecond(Instant begun) throws InterruptedException {
        Duration left = Duration.between(Instant.now(), begun.plusSeconds(1));
        Thread.sleep(Math.max(0, left.toMillis()));
    }
}
