package harness;

import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.common.Uuid;

/** The processes of a Kafka cluster, and clients for it. */
public final class Cluster {
    public final World world;
    public final String name;
    final Release release;
    public final Map<String, String> overrides;
    /** Has settings and logs. */
    public final Path folder;

    final Path data;
    final String serverKey;
    /** Port of the controller, or of ZooKeeper. */
    final int metadataPort = Network.freePort();

    public final List<Broker> brokers = new ArrayList<>();
    public final Admin admin;
    public final Topics topics;
    public final Groups groups;
    public final Acls acls;
    public final Records records = new Records(this);
    private Child zooKeeper;

    public Cluster(World world, String name, Release release, int size, Map<String, String> overrides)
            throws Exception {
        this.world = world;
        this.name = name;
        this.release = release;
        this.overrides = overrides;
        folder = world.options.work.resolve(name);
        data = world.options.work.resolve("data").resolve(name);
        serverKey = Files.readString(world.serverKey);
        for (int id = 1; id <= size; id++) {
            brokers.add(new Broker(this, id));
        }
        admin = Admin.create(client(Map.of()));
        topics = new Topics(admin);
        groups = new Groups(admin);
        acls = new Acls(admin);
    }

    /** Starts the processes, and doesn't wait for them. */
    public Cluster launch() throws Exception {
        if (release.needsZooKeeper()) {
            startZooKeeper();
        }
        String id = Uuid.randomUuid().toString();
        for (Broker broker : brokers) {
            broker.prepare(BrokerSettings.of(this, broker), id);
            broker.start();
        }
        return this;
    }

    private void startZooKeeper() throws Exception {
        List<String> arguments = new ArrayList<>(Release.FRUGAL);
        arguments.addAll(List.of("-Dzookeeper.admin.enableServer=false", "-Dzookeeper.forceSync=no"));
        arguments.add("org.apache.zookeeper.server.ZooKeeperServerMain");
        arguments.addAll(List.of(
                Integer.toString(metadataPort), data.resolve("zookeeper").toString()));
        zooKeeper = Child.java(release.classPath(world.options), arguments, folder.resolve("zookeeper.log"));
    }

    public Cluster awaitBrokers() throws Exception {
        Wait.until("all brokers of " + name + " are ready", Wait.patience.multipliedBy(3), () -> {
            for (Broker broker : brokers) {
                broker.expectRunning();
            }
            var nodes = admin.describeCluster(new DescribeClusterOptions().timeoutMs(3000))
                    .nodes();
            expectEqual("the number of brokers", brokers.size(), nodes.get().size());
            // A broker that was killed stays registered for a while, so each one must answer itself.
            var ids = brokers.stream().map(broker -> broker.id).toList();
            var soon = new DescribeLogDirsOptions().timeoutMs(3000);
            admin.describeLogDirs(ids, soon).allDescriptions().get();
        });
        return this;
    }

    /** Kafka creates them at their first use, which takes seconds. */
    public void createInternalTopics() throws Exception {
        try (var producer = records.producer("transactional.id=first")) {
            producer.initTransactions();
        }
        groups.positions("first");
    }

    /** Starts the brokers that don't run, and waits until all replicas are in sync. */
    public void heal() throws Exception {
        for (Broker broker : brokers) {
            broker.start();
        }
        awaitBrokers();
        Wait.until("all replicas of " + name + " are in sync", Wait.patience.multipliedBy(3), () -> {
            expect(topics.areInSync(), "some aren't");
        });
    }

    /** Kills the processes. */
    public void discard() throws InterruptedException {
        admin.close(Duration.ZERO);
        for (Broker broker : brokers) {
            broker.kill();
        }
        if (zooKeeper != null) {
            zooKeeper.kill();
        }
    }

    public Broker broker(int id) {
        return brokers.get(id - 1);
    }

    int replicas() {
        return Math.min(3, brokers.size());
    }

    public List<String> addresses(Listener listener) {
        return brokers.stream().map(broker -> broker.address(listener)).toList();
    }

    /** Settings of a client that is a super user. */
    public Map<String, Object> client(Map<String, ?> more) {
        Map<String, Object> settings = new HashMap<>();
        settings.put("bootstrap.servers", String.join(",", addresses(Listener.INTERNAL)));
        settings.put("enable.metrics.push", false);
        settings.putAll(more);
        return settings;
    }

    /** Settings with which a client uses mutual TLS, as the super user `localhost`. */
    public Map<String, String> tlsClient(Listener listener) {
        return Map.of(
                "bootstrap.servers",
                String.join(",", addresses(listener)),
                "security.protocol",
                "SSL",
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.location",
                world.serverKey.toString(),
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                world.ca.certificate.toString());
    }
}
