import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Time;

/**
 * Plays a table of cases on brokers in this process. For each case, it prints "played", the case, and what Kafka has done.
 * Arguments: the table, and an empty folder.
 */
public final class JudgeCases {
    private static final String TOPIC = "salaries";
    private static final int RECORDS = 30;
    private static final String VALUE = "x".repeat(100_000);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    /** Ten times the interval of Kafka's checks, so that "kept" doesn't just mean "not deleted yet". */
    private static final Duration GRACE = Duration.ofSeconds(3);

    private record Case(String line, List<String> cells) {
        String expected() {
            return cells.getLast();
        }

        void print(String result) {
            System.out.println("played\t" + line + "\t" + result);
        }
    }

    private JudgeCases() {}

    public static void main(String[] arguments) throws Exception {
        Map<String, List<Case>> byBroker = new LinkedHashMap<>();
        List<Case> ofAccess = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of(arguments[0]))) {
            var cells = Arrays.stream(line.split("\\|")).map(String::trim).toList();
            if (cells.getFirst().equals("records")) {
                byBroker.computeIfAbsent(cells.get(1), _ -> new ArrayList<>()).add(new Case(line, cells));
            } else if (cells.getFirst().equals("access")) {
                ofAccess.add(new Case(line, cells));
            }
        }

        for (var entry : byBroker.entrySet()) {
            try (var broker = new Broker(Path.of(arguments[1]), settings(entry.getKey()))) {
                playRecords(broker, entry.getValue());
                if (entry.getKey().isEmpty()) {
                    playAccess(broker, ofAccess);
                }
            }
        }
        System.exit(0);
    }

    private static Map<String, String> settings(String text) {
        Map<String, String> settings = new HashMap<>();
        for (String pair : text.isEmpty() ? new String[0] : text.split(" ")) {
            String[] parts = pair.split("=", 2);
            settings.put(parts[0], parts[1]);
        }
        return settings;
    }

    /** Returns when the condition holds, or after the timeout. The printed result then shows the difference. */
    private static void await(Callable<Boolean> condition) throws Exception {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.call() && System.nanoTime() < end) {
            Thread.sleep(100);
        }
    }

    private static void playRecords(Broker broker, List<Case> cases) throws Exception {
        var client = broker.client("admin");
        try (var admin = Admin.create(client);
                var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(client, new StringDeserializer(), new StringDeserializer())) {
            for (int index = 0; index < cases.size(); index++) {
                var cells = cases.get(index).cells();
                var config = settings(cells.get(2));
                config.put("segment.bytes", "1048576");
                var topic = new NewTopic("case-" + index, 1, (short) 1).configs(config);
                admin.createTopics(List.of(topic)).all().get();

                long age = Duration.ofDays(Long.parseLong(cells.get(3))).toMillis();
                long time = System.currentTimeMillis() - age;
                for (int record = 0; record < RECORDS; record++) {
                    String key = "key-" + Math.max(record, 1);
                    producer.send(new ProducerRecord<>(topic.name(), 0, time, key, VALUE))
                            .get();
                }
            }

            Thread.sleep(GRACE);
            for (int index = 0; index < cases.size(); index++) {
                var partition = new TopicPartition("case-" + index, 0);
                String expected = cases.get(index).expected();
                await(() -> fate(consumer, partition).equals(expected));
                cases.get(index).print(fate(consumer, partition));
            }
        }
    }

    /** Retention moves the start of the log, and compaction doesn't. */
    private static String fate(KafkaConsumer<String, String> consumer, TopicPartition partition) {
        if (consumer.beginningOffsets(List.of(partition)).get(partition) > 0) {
            return "deleted";
        }

        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        var records = consumer.poll(Duration.ofSeconds(10)).records(partition);
        if (records.isEmpty()) {
            return "unreadable";
        }
        return records.getFirst().offset() == 0 ? "kept" : "compacted";
    }

    private static void playAccess(Broker broker, List<Case> cases) throws Exception {
        try (var admin = Admin.create(broker.client("admin"));
                var application = Admin.create(broker.client("app"))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
            await(() -> admin.listTopics().names().get().contains(TOPIC));

            for (Case played : cases) {
                Set<AclBinding> acls = acls(played.cells().get(1));
                admin.createAcls(acls).all().get();
                awaitAcls(admin, acls);

                played.print(isAllowed(application, played.cells().get(2)) ? "allowed" : "denied");
                admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
                awaitAcls(admin, Set.of());
            }
        }
    }

    private static void awaitAcls(Admin admin, Set<AclBinding> acls) throws Exception {
        await(() -> {
            var inForce = admin.describeAcls(AclBindingFilter.ANY).values().get();
            return new HashSet<>(inForce).equals(acls);
        });
    }

    private static Set<AclBinding> acls(String text) {
        Set<AclBinding> acls = new HashSet<>();
        for (String acl : text.isEmpty() ? new String[0] : text.split(", ")) {
            String[] words = acl.split(" ");
            var patternType = PatternType.fromString(words[4].toUpperCase());
            var resource = new ResourcePattern(ResourceType.valueOf(constant(words[3])), words[5], patternType);
            var permission = AclPermissionType.fromString(words[1]);
            var entry = new AccessControlEntry(words[0], words[6], operation(words[2]), permission);
            acls.add(new AclBinding(resource, entry));
        }
        return acls;
    }

    private static AclOperation operation(String name) {
        return AclOperation.valueOf(constant(name));
    }

    /** Turns AlterConfigs into ALTER_CONFIGS. */
    private static String constant(String name) {
        return name.replaceAll("(?<=[a-z])(?=[A-Z])", "_").toUpperCase();
    }

    /** The broker asks its authoriser for each operation. */
    private static boolean isAllowed(Admin application, String operation) throws Exception {
        var options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
        try {
            var topics = application.describeTopics(List.of(TOPIC), options).allTopicNames();
            return topics.get().get(TOPIC).authorizedOperations().contains(operation(operation));
        } catch (ExecutionException error) {
            if (error.getCause() instanceof TopicAuthorizationException) {
                return false;
            }
            throw error;
        }
    }

    /** One node with both roles, on loopback. */
    private static final class Broker implements AutoCloseable {
        private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";

        private final String address = freeAddress();
        private final KafkaRaftServer server;

        Broker(Path parent, Map<String, String> settings) throws IOException {
            Path folder = Files.createTempDirectory(parent, "broker");
            String controller = freeAddress();

            var config = new Properties();
            config.put("process.roles", "broker,controller");
            config.put("node.id", "0");
            config.put("log.dirs", folder.resolve("logs").toString());
            config.put("listeners", "SASL_PLAINTEXT://" + address + ",CONTROLLER://" + controller);
            config.put("listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT");
            config.put("controller.listener.names", "CONTROLLER");
            config.put("controller.quorum.voters", "0@" + controller);
            config.put("inter.broker.listener.name", "SASL_PLAINTEXT");
            config.put("sasl.enabled.mechanisms", "PLAIN");
            config.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
            config.put(
                    "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                    LOGIN + "username=admin password=admin user_admin=admin user_app=app;");
            config.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
            config.put("super.users", "User:admin;User:ANONYMOUS");
            config.put("log.initial.task.delay.ms", "0");
            config.put("log.retention.check.interval.ms", "300");
            config.put("log.cleaner.backoff.ms", "300");
            config.put("log.cleaner.min.cleanable.ratio", "0.01");
            config.putAll(settings);

            Path file = folder.resolve("server.properties");
            try (var writer = Files.newBufferedWriter(file)) {
                config.store(writer, null);
            }
            String[] format = {"format", "--cluster-id=" + Uuid.randomUuid(), "--config=" + file};
            StorageTool.execute(format, new PrintStream(OutputStream.nullOutputStream()));

            server = new KafkaRaftServer(KafkaConfig.fromProps(config, false), Time.SYSTEM);
            server.startup();
        }

        private static String freeAddress() throws IOException {
            try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
                return "127.0.0.1:" + socket.getLocalPort();
            }
        }

        Map<String, Object> client(String user) {
            return Map.of(
                    "bootstrap.servers",
                    address,
                    "security.protocol",
                    "SASL_PLAINTEXT",
                    "sasl.mechanism",
                    "PLAIN",
                    "sasl.jaas.config",
                    LOGIN + "username=" + user + " password=" + user + ";");
        }

        @Override
        public void close() {
            server.shutdown();
            server.awaitShutdown();
        }
    }
}
