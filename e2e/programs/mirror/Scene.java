package mirror;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** What one scenario has created. Names of its topics, groups and mirrors begin with its id. */
final class Scene {
    private static final int LOG_LINES = 12;
    final World world;
    final Cluster east;
    final Cluster west;
    final String id;
    /** Lines that are printed below the result. */
    final List<String> notes = new ArrayList<>();

    private final List<Mirror> mirrors = new ArrayList<>();
    private final List<Wait.Step> cleanups = new ArrayList<>();

    Scene(World world, int number) {
        this.world = world;
        east = world.east;
        west = world.west;
        id = "s%02d".formatted(number);
    }

    static TopicPartition first(String topic) {
        return new TopicPartition(topic, 0);
    }

    String name(String end) {
        return id + "-" + end;
    }

    /** Creates a topic on east, with small records in its only partition. */
    String topic(String end, int records, String... settings) throws Exception {
        String topic = east.topics.create(name(end), 1, settings);
        east.records.write(topic, records);
        return topic;
    }

    /** A mirror from east to west for all topics and groups of the scenario. It doesn't run yet. */
    Mirror mirror() throws Exception {
        return mirror("west", east, west);
    }

    Mirror mirror(String end, Cluster source, Cluster target) throws Exception {
        Mirror mirror =
                new Mirror(id, name(end), source, target).topics(name("*")).groups(name("*"));
        String retention = target.overrides.get("offsets.retention.minutes");
        if (retention != null) {
            mirror.set("offsetsRetentionMinutes", Integer.parseInt(retention));
        }
        mirrors.add(mirror);
        return mirror;
    }

    Pair pair() throws Exception {
        return new Pair(mirror("east", west, east), mirror());
    }

    /** Starts a cluster for this scenario alone. */
    Cluster cluster(String end, Release release, int size, Map<String, String> settings) throws Exception {
        Cluster cluster = new Cluster(world, name(end), release, size, settings).launch();
        atEnd(cluster::discard);
        return cluster.awaitBrokers();
    }

    /** Writes about 50 records a second to each partition of a topic on east. Returns the step that ends this. */
    Wait.Step load(String topic) throws Exception {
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

    void atEnd(Wait.Step cleanup) {
        cleanups.add(0, cleanup);
    }

    void expectNoPanic() throws Exception {
        for (Mirror mirror : mirrors) {
            Wait.expect(
                    !Files.exists(mirror.log) || !Files.readString(mirror.log).contains("panicked"),
                    mirror.name + " has panicked");
        }
    }

    /** Adds the last report and the end of the log of each mirror to the notes. */
    void diagnose() throws Exception {
        for (Mirror mirror : mirrors) {
            List<Report> reports = mirror.status.history();
            notes.add("last report of " + mirror.name + ": "
                    + (reports.isEmpty()
                            ? "none"
                            : reports.get(reports.size() - 1).json()));
            List<String> lines = Files.exists(mirror.log) ? Files.readAllLines(mirror.log) : List.of();
            notes.add("end of " + mirror.log + ":");
            lines.stream().skip(Math.max(0, lines.size() - LOG_LINES)).forEach(line -> notes.add("  " + line));
        }
    }

    void close() throws Exception {
        for (Mirror mirror : mirrors) {
            mirror.kill();
            mirror.status.close();
            if (mirror.workers != null) {
                mirror.workers.kill();
            }
        }
        for (Wait.Step cleanup : cleanups) {
            cleanup.run();
        }
    }
}
