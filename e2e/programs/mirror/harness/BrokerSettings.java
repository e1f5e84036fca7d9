package harness;

import java.util.Arrays;
import java.util.Properties;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Writes `server.properties`: ACLs are on, and faults are noticed within seconds. */
public final class BrokerSettings {
    /** The only user of SASL/PLAIN, and the password of all users. */
    public static final String PLAIN_USER = "plain";

    public static final String PASSWORD = "only-for-tests";
    private static final String SECURITY = "org.apache.kafka.common.security.";

    private final Properties all = new Properties();
    private final Cluster cluster;
    private final Broker broker;

    private BrokerSettings(Cluster cluster, Broker broker) {
        this.cluster = cluster;
        this.broker = broker;
    }

    static Properties of(Cluster cluster, Broker broker) {
        BrokerSettings settings = new BrokerSettings(cluster, broker);
        settings.listeners();
        settings.tls();
        settings.logs();
        settings.coordinators();
        if (cluster.release.needsZooKeeper()) {
            settings.zooKeeper();
        } else {
            settings.quorum();
            settings.logins();
        }
        settings.all.putAll(cluster.overrides);
        return settings.all;
    }

    private void set(String name, Object value) {
        all.setProperty(name, value.toString());
    }

    private String eachListener(Function<Listener, String> text) {
        var listeners = Arrays.stream(Listener.values());
        var used = listeners.filter(kind -> !cluster.release.needsZooKeeper() || !kind.protocol.startsWith("SASL"));
        return used.map(text).collect(Collectors.joining(","));
    }

    private void listeners() {
        set("listeners", eachListener(kind -> kind + "://:" + broker.port(kind)));
        set("advertised.listeners", eachListener(kind -> kind + "://" + broker.address(kind)));
        set(
                "listener.security.protocol.map",
                eachListener(kind -> kind + ":" + kind.protocol) + ",CONTROLLER:PLAINTEXT");
        set("inter.broker.listener.name", Listener.INTERNAL);
        set("super.users", "User:ANONYMOUS;User:localhost");
        set("num.network.threads", cluster.release == Release.OPTIMISED ? 3 : 1);
    }

    private void tls() {
        set("ssl.keystore.type", "PEM");
        set("ssl.keystore.key", cluster.serverKey);
        set("ssl.keystore.certificate.chain", cluster.serverKey);
        set("ssl.truststore.type", "PEM");
        set("ssl.truststore.location", cluster.world.ca.certificate);
        set("ssl.principal.mapping.rules", "RULE:^CN=(.*)$/$1/");
        set("listener.name.mtls.ssl.client.auth", "required");
        set("listener.name.distant.ssl.client.auth", "required");
    }

    private void logins() {
        set("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER");
        for (String listener : new String[] {"listener.name.login.", "listener.name.clearlogin."}) {
            String plain = "plain.PlainLoginModule required user_%s=\"%s\";".formatted(PLAIN_USER, PASSWORD);
            set(listener + "plain.sasl.jaas.config", SECURITY + plain);
            set(listener + "scram-sha-256.sasl.jaas.config", SECURITY + "scram.ScramLoginModule required;");
            set(listener + "scram-sha-512.sasl.jaas.config", SECURITY + "scram.ScramLoginModule required;");
            String oauth = "oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"broker\";";
            set(listener + "oauthbearer.sasl.jaas.config", SECURITY + oauth);
            set(listener + "oauthbearer.sasl.server.callback.handler.class", TokenCheck.class.getName());
            // With any limit, a login also ends when its token does.
            set(listener + "oauthbearer.connections.max.reauth.ms", 3_600_000);
        }
    }

    private void logs() {
        set("log.dirs", cluster.data.resolve("broker-" + broker.id));
        set("auto.create.topics.enable", false);
        set("auto.leader.rebalance.enable", false);
        set("default.replication.factor", cluster.replicas());
        set("min.insync.replicas", Math.min(2, cluster.replicas()));
        set("replica.lag.time.max.ms", 10_000);
        set("log.cleaner.backoff.ms", 2000);
        set("log.cleaner.dedupe.buffer.size", 8 << 20);
        set("log.index.size.max.bytes", 1 << 20);
    }

    private void coordinators() {
        set("offsets.topic.num.partitions", 3);
        set("offsets.topic.replication.factor", cluster.replicas());
        set("transaction.state.log.num.partitions", 3);
        set("transaction.state.log.replication.factor", cluster.replicas());
        set("transaction.state.log.min.isr", Math.min(2, cluster.replicas()));
        set("group.initial.rebalance.delay.ms", 0);
    }

    /** Node 1 is also the only controller. */
    private void quorum() {
        set("node.id", broker.id);
        set("process.roles", broker.id == 1 ? "broker,controller" : "broker");
        set("controller.quorum.voters", "1@localhost:" + cluster.metadataPort);
        set("controller.listener.names", "CONTROLLER");
        if (broker.id == 1) {
            set("listeners", all.getProperty("listeners") + ",CONTROLLER://localhost:" + cluster.metadataPort);
        }
        set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        set("initial.broker.registration.timeout.ms", 300_000);
        if (cluster.brokers.size() > 1) {
            set("broker.heartbeat.interval.ms", 500);
            set("broker.session.timeout.ms", 6000);
        } else {
            set("broker.session.timeout.ms", 120_000);
        }
    }

    private void zooKeeper() {
        set("broker.id", broker.id);
        set("zookeeper.connect", "localhost:" + cluster.metadataPort);
        set("zookeeper.connection.timeout.ms", 120_000);
        set("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
    }
}
