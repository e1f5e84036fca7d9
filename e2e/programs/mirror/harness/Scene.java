package harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** What one scenario has created. Names of its topics, groups and mirrors begin with its id. */
public final class Scene {
    /** A program under test, which is checked and stopped when the scenario ends. */
    public interface Subject {
        void expectNoPanic() throws Exception;

        /** Adds what helps to explain a failure. */
        void diagnose(List<String> notes) throws Exception;

        void close() throws Exception;
    }

    public final World world;
    public final Cluster east;
    public final Cluster west;
    public final String id;
    /** Lines that are printed below the result. */
    public final List<String> notes = new ArrayList<>();

    private final List<Subject> subjects = new ArrayList<>();
    private final List<Wait.Step> cleanups = new ArrayList<>();

    public Scene(World world, int number) {
        this.world = world;
        east = world.east;
        west = world.west;
        id = "s%02d".formatted(number);
    }

    public static TopicPartition first(String topic) {
        return new TopicPartition(topic, 0);
    }

    public String name(String end) {
        return id + "-" + end;
    }

    /** Creates a topic on east, with small records in its only partition. */
    public String topic(String end, int records, String... settings) throws Exception {
        String topic = east.topics.create(name(end), 1, settings);
        east.records.write(topic, records);
        return topic;
    }

    /** Creates a topic on east with two keys. Kafka compacts it within seconds, and keeps no tombstone for long. */
    public String compactedTopic(String end) throws Exception {
        String topic = east.topics.create(
                name(end),
                1,
                "cleanup.policy=compact",
                "delete.retention.ms=1000",
                "segment.ms=100",
                "min.cleanable.dirty.ratio=0.01");
        east.records.writeKey(topic, Records.FIRST_KEY, "value");
        east.records.writeKey(topic, Records.SECOND_KEY, "value");
        return topic;
    }

    /** Starts a cluster for this scenario alone. */
    public Cluster cluster(String end, Release release, int size, Map<String, String> settings) throws Exception {
        Cluster cluster = new Cluster(world, name(end), release, size, settings).launch();
        atEnd(cluster::discard);
        return cluster.awaitBrokers();
    }

    /** Writes about 50 records a second to each partition of a topic on east. Returns the step that ends this. */
    public Wait.Step load(String topic) throws Exception {
        var partitions = east.topics.partitions(topic);
        var producer = east.records.producer("max.in.flight.requests.per.connection=1");
        Background writer = new Background(100, () -> {
            for (int count = 0; count < 5; count++) {
                partitions.forEach(partition -> producer.send(Records.unique(partition, 100)));
            }
        });
        Wait.Step end = () -> {
            writer.finish();
            producer.close();
        };
        atEnd(end);
        return end;
    }

    /** The binary of the last release. Without one, the scenario is skipped. */
    public Path released() throws NoRelease {
        if (world.options.released == null) {
            throw new NoRelease();
        }
        return world.options.released;
    }

    public void atEnd(Wait.Step cleanup) {
        cleanups.add(0, cleanup);
    }

    public void watch(Subject subject) {
        subjects.add(subject);
    }

    void expectNoPanic() throws Exception {
        for (Subject subject : subjects) {
            subject.expectNoPanic();
        }
    }

    void diagnose() throws Exception {
        for (Subject subject : subjects) {
            subject.diagnose(notes);
        }
    }

    public void close() throws Exception {
        for (Subject subject : subjects) {
            subject.close();
        }
        for (Wait.Step cleanup : cleanups) {
            cleanup.run();
        }
    }
}
