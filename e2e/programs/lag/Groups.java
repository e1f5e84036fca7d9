import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Repartitioned;

/**
 * Leaves consumer groups behind in different ways, and keeps them so until it is stopped. It prints "GROUP TIMESTAMP" with
 * the oldest unread record of each group that stands still, and then "ready". Its argument is the folder of a user's Secret.
 */
public final class Groups {
    private static final String NEVER = String.valueOf(Long.MAX_VALUE);
    private static final long YEAR_2100 = 4_102_444_800_000L;
    private static final long STEADY_DELAY_MS = 20_000;
    private static final Duration PAUSE = Duration.ofMillis(250);

    private final Logs logs;
    private final List<KafkaConsumer<String, String>> members = new ArrayList<>();

    private Groups(Logs logs) {
        this.logs = logs;
    }

    public static void main(String[] arguments) throws Exception {
        Path secret = Path.of(arguments[0]);
        Properties connection = new Properties();
        try (var file = Files.newInputStream(secret.resolve("connection.properties"))) {
            connection.load(file);
        }
        String servers = Files.readString(secret.resolve("bootstrap.servers"));
        connection.put("bootstrap.servers", servers.trim());

        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            System.out.println("failed");
        });
        new Groups(new Logs(connection)).run();
    }

    private void run() throws Exception {
        long survivor = writeCompacted();
        steady();
        openTransaction();
        streams();
        quiet();
        burst();
        transactional();
        oddTimestamps();
        deleted();
        withoutCommits();
        share();

        while (logs.firstTime("lag-compacted", 0) != survivor) {
            pollMembers(8);
        }
        standStill("lag-compacted", 0);
        System.out.println("ready");
        pollMembers(Integer.MAX_VALUE);
    }

    private void pollMembers(int rounds) throws Exception {
        for (int round = 0; round < rounds; round++) {
            members.forEach(member -> member.poll(Duration.ZERO));
            Thread.sleep(PAUSE.toMillis());
        }
    }

    private void standStill(String topic, long offset) throws Exception {
        logs.commit(topic, topic, offset);
        System.out.println(topic + " " + logs.firstTime(topic, offset));
    }

    /** Returns the timestamp of the oldest record that compaction keeps. */
    private long writeCompacted() throws Exception {
        String topic = "lag-compacted";
        String ratio = "min.cleanable.dirty.ratio";
        logs.create(topic, 1, Map.of("cleanup.policy", "compact", "segment.ms", "60000", ratio, "0.01"));

        long survivor = Logs.minutesAgo(10);
        logs.write(topic, "a", Logs.minutesAgo(30), 100);
        logs.write(topic, "b", survivor, 1);
        logs.write(topic, "a", Logs.minutesAgo(5), 1);
        logs.producer.flush();
        logs.write(topic, "next segment", Logs.minutesAgo(0), 1);
        return survivor;
    }

    /** Writes four records a second, and commits each one after the same delay. */
    private void steady() throws Exception {
        String topic = "lag-steady";
        logs.create(topic, 1, Map.of());

        List<Long> times = new ArrayList<>();
        Runnable work = () -> {
            try {
                int read = 0;
                while (true) {
                    long now = System.currentTimeMillis();
                    times.add(now);
                    logs.write(topic, null, now, 1);
                    while (times.get(read) < now - STEADY_DELAY_MS) {
                        read++;
                    }
                    logs.commit(topic, topic, read);
                    Thread.sleep(PAUSE.toMillis());
                }
            } catch (Exception error) {
                throw new IllegalStateException(error);
            }
        };
        new Thread(work).start();
    }

    private void openTransaction() throws Exception {
        String topic = "lag-waiting";
        logs.create(topic, 1, Map.of());
        logs.commit(topic, topic, 0);

        var producer = logs.producer(Map.of("transactional.id", "lag-export", "transaction.timeout.ms", "600000"));
        producer.initTransactions();
        producer.beginTransaction();
        long began = Logs.minutesAgo(0);
        Logs.write(producer, topic, null, began, 318);
        producer.flush();

        join(topic);
        System.out.println(topic + " " + began);
    }

    private void quiet() throws Exception {
        String topic = "lag-quiet";
        logs.create(topic, 1, Map.of("retention.ms", "3600000"));
        logs.write(topic, null, Logs.minutesAgo(59), 20);
        logs.write(topic, null, Logs.minutesAgo(50), 1);
        logs.write(topic, null, Logs.minutesAgo(2), 479);
        standStill(topic, 20);
    }

    /** The records take a fifth of the limit. */
    private void burst() throws Exception {
        String topic = "lag-burst";
        logs.create(topic, 1, Map.of("retention.bytes", "11000000", "compression.type", "uncompressed"));
        logs.write(topic, null, Logs.minutesAgo(120), 1);
        logs.write(topic, null, Logs.minutesAgo(12), 20_000);
        standStill(topic, 1);
    }

    /** Group lag-marker has read everything but the marker of the last transaction. */
    private void transactional() throws Exception {
        String topic = "lag-transactional";
        logs.create(topic, 1, Map.of());

        try (var producer = logs.producer(Map.of("transactional.id", topic))) {
            producer.initTransactions();
            producer.beginTransaction();
            Logs.write(producer, topic, null, Logs.minutesAgo(30), 100);
            producer.flush();
            producer.abortTransaction();

            producer.beginTransaction();
            Logs.write(producer, topic, null, Logs.minutesAgo(10), 100);
            producer.commitTransaction();
        }
        standStill(topic, 0);
        logs.commit("lag-marker", topic, 201);
    }

    /** The last record of lag-1970 keeps retention from deleting its segment. */
    private void oddTimestamps() throws Exception {
        logs.create("lag-1970", 1, Map.of("segment.ms", NEVER));
        logs.write("lag-1970", null, 1000, 10);
        logs.write("lag-1970", null, Logs.minutesAgo(2), 1);
        logs.commit("lag-1970", "lag-1970", 0);
        System.out.println("lag-1970 " + logs.firstTime("lag-1970", 10));

        logs.create("lag-2100", 1, Map.of("message.timestamp.after.max.ms", NEVER));
        logs.write("lag-2100", null, YEAR_2100, 10);
        logs.commit("lag-2100", "lag-2100", 0);
    }

    /** Retention moves the start of a log in the same way, but only every five minutes. */
    private void deleted() throws Exception {
        String topic = "lag-deleted";
        logs.create(topic, 1, Map.of());
        logs.write(topic, null, Logs.minutesAgo(0), 500);
        logs.commit(topic, topic, 20);

        var all = Map.of(Logs.first(topic), RecordsToDelete.beforeOffset(500));
        logs.admin.deleteRecords(all).all().get();
    }

    /** Group lag-empty has nothing to commit. Group lag-stuck has committed in its empty partition, but not in the other. */
    private void withoutCommits() throws Exception {
        logs.create("lag-empty", 2, Map.of());
        join("lag-empty");

        logs.create("lag-stuck", 2, Map.of());
        logs.commit("lag-stuck", "lag-stuck", 0);
        var record = new ProducerRecord<String, String>("lag-stuck", 1, null, "bad");
        logs.producer.send(record).get();
        join("lag-stuck");
    }

    private void join(String topic) {
        var consumer = logs.consumer(Map.of("group.id", topic, "group.protocol", "consumer"));
        consumer.subscribe(List.of(topic));
        consumer.poll(Duration.ZERO);
        members.add(consumer);
    }

    /** Its member gets the records, and never acknowledges them. */
    private void share() throws Exception {
        String topic = "lag-share";
        logs.create(topic, 1, Map.of());
        logs.write(topic, null, Logs.minutesAgo(10), 10);
        System.out.println(topic + " " + logs.firstTime(topic, 0));
        var start = Map.of(Logs.first(topic), 0L);
        logs.admin.alterShareGroupOffsets(topic, start).all().get();

        Properties settings = logs.settings(Map.of("group.id", topic, "share.acknowledgement.mode", "explicit"));
        var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        while (consumer.poll(PAUSE).isEmpty()) {
            pollMembers(1);
        }
    }

    private void streams() throws Exception {
        String topic = "lag-streams";
        logs.create(topic, 2, Map.of());
        logs.write(topic, "key", Logs.minutesAgo(0), 10);

        StreamsBuilder builder = new StreamsBuilder();
        var source = builder.stream(topic, Consumed.with(Serdes.String(), Serdes.String()));
        var again = source.repartition(Repartitioned.with(Serdes.String(), Serdes.String()));
        again.foreach((key, value) -> {});

        Properties settings = logs.settings(Map.of("application.id", topic, "group.protocol", "streams"));
        settings.put("commit.interval.ms", "1000");
        settings.put("state.dir", "/tmp/streams");
        new KafkaStreams(builder.build(), settings).start();
    }
}
