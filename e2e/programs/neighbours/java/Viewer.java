import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Sends the requests of a UI, and prints each one's answer or exception. Argument: the Secret's folder. */
public final class Viewer {
    private static final String TOPIC = "carts";
    private static final String GROUP = "carts";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    private static final ConfigResource TOPIC_SETTINGS = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);

    private Viewer() {}

    public static void main(String[] arguments) throws Exception {
        Properties connection = connection(Path.of(arguments[0]));

        try (Admin admin = Admin.create(connection)) {
            change(admin);
            print("write", () -> write(connection));

            describeBroker(admin);
            describeTopicsAndGroups(admin);
            print("read", () -> firstRecord(connection, TOPIC));
            print("read another topic", () -> firstRecord(connection, "_schemas"));
        }
    }

    private static Properties connection(Path secret) throws IOException {
        Properties settings = new Properties();
        for (String key : List.of("bootstrap.servers", "security.protocol", "sasl.mechanism", "sasl.jaas.config")) {
            settings.put(key, Files.readString(secret.resolve(key)));
        }
        settings.put("ssl.truststore.type", "PEM");
        settings.put("ssl.truststore.certificates", Files.readString(secret.resolve("ca.crt")));
        return settings;
    }

    private static void describeBroker(Admin admin) throws Exception {
        int id = admin.describeCluster().nodes().get().iterator().next().id();
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id));

        print("broker setting", () -> setting(admin, broker, "min.insync.replicas"));
        print(
                "log dirs",
                () -> admin.describeLogDirs(List.of(id)).allDescriptions().get().get(id).values().stream()
                        .anyMatch(folder -> folder.replicaInfos().containsKey(PARTITION)));
        print(
                "voters",
                () -> admin.describeMetadataQuorum().quorumInfo().get().voters().size());
        print(
                "quotas",
                () -> admin.describeClientQuotas(ClientQuotaFilter.all())
                                .entities()
                                .get()
                        != null);
        print(
                "ACLs of others",
                () -> admin.describeAcls(AclBindingFilter.ANY).values().get().stream()
                        .anyMatch(acl -> acl.entry().principal().equals("User:registry")));
    }

    private static void describeTopicsAndGroups(Admin admin) {
        print("topics", () -> admin.listTopics().names().get().containsAll(List.of(TOPIC, "_schemas")));
        print("topic setting", () -> setting(admin, TOPIC_SETTINGS, "retention.ms"));
        print(
                "end offset",
                () -> admin.listOffsets(Map.of(PARTITION, OffsetSpec.latest()))
                        .partitionResult(PARTITION)
                        .get()
                        .offset());

        print(
                "groups",
                () -> admin.listGroups().all().get().stream()
                        .anyMatch(group -> group.groupId().equals(GROUP)));
        print(
                "members",
                () -> admin.describeConsumerGroups(List.of(GROUP))
                        .all()
                        .get()
                        .get(GROUP)
                        .members()
                        .size());
        print(
                "group offset",
                () -> admin.listConsumerGroupOffsets(GROUP)
                        .partitionsToOffsetAndMetadata()
                        .get()
                        .get(PARTITION)
                        .offset());
    }

    private static void change(Admin admin) {
        AlterConfigOp retention =
                new AlterConfigOp(new ConfigEntry("retention.ms", "172800000"), AlterConfigOp.OpType.SET);

        print(
                "create topic",
                () -> admin.createTopics(List.of(new NewTopic("mine", 1, (short) 1)))
                        .all()
                        .get());
        print(
                "alter topic",
                () -> admin.incrementalAlterConfigs(Map.of(TOPIC_SETTINGS, List.of(retention)))
                        .all()
                        .get());
        print(
                "add partitions",
                () -> admin.createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(2)))
                        .all()
                        .get());
        print("delete topic", () -> admin.deleteTopics(List.of(TOPIC)).all().get());
        print(
                "move offsets",
                () -> admin.alterConsumerGroupOffsets(GROUP, Map.of(PARTITION, new OffsetAndMetadata(0)))
                        .all()
                        .get());
    }

    private static String setting(Admin admin, ConfigResource resource, String key) throws Exception {
        return admin.describeConfigs(List.of(resource))
                .all()
                .get()
                .get(resource)
                .get(key)
                .value();
    }

    private static long write(Properties connection) throws Exception {
        Properties settings = new Properties();
        settings.putAll(connection);
        // Otherwise Kafka would deny the producer's id, and never see the record.
        settings.put("enable.idempotence", "false");

        try (var producer =
                new KafkaProducer<String, String>(settings, new StringSerializer(), new StringSerializer())) {
            return producer.send(new ProducerRecord<String, String>(TOPIC, "mine"))
                    .get()
                    .offset();
        }
    }

    // A UI joins no group.
    private static String firstRecord(Properties connection, String topic) {
        List<TopicPartition> partitions = List.of(new TopicPartition(topic, 0));

        try (var consumer =
                new KafkaConsumer<String, String>(connection, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            for (ConsumerRecord<String, String> first : consumer.poll(Duration.ofSeconds(30))) {
                return first.value();
            }
            return "no record";
        }
    }

    private static void print(String request, Callable<Object> send) {
        Object answer;
        try {
            answer = send.call();
        } catch (ExecutionException error) {
            answer = error.getCause().getClass().getSimpleName();
        } catch (Exception error) {
            answer = error.getClass().getSimpleName();
        }
        System.out.println(request + ": " + answer);
    }
}
