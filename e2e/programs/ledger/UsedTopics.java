package ledger;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * `PROPERTIES FIRST END` creates numbered topics, and writes and reads one record of each. Kafka registers the MBeans of a
 * topic only when it is used.
 */
public final class UsedTopics {
    private UsedTopics() {}

    public static void main(String[] arguments) throws Exception {
        Properties properties = Settings.load(Path.of(arguments[0]));
        List<String> topics = IntStream.range(Integer.parseInt(arguments[1]), Integer.parseInt(arguments[2]))
                .mapToObj(number -> "used.topic-" + number)
                .toList();

        try (Admin admin = Admin.create(properties)) {
            admin.createTopics(topics.stream()
                            .map(topic -> new NewTopic(topic, 1, (short) 3))
                            .toList())
                    .all()
                    .get();
        }

        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            var writes = topics.stream()
                    .map(topic -> producer.send(new ProducerRecord<>(topic, "record")))
                    .toList();
            for (var write : writes) {
                write.get();
            }
        }

        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(
                    topics.stream().map(topic -> new TopicPartition(topic, 0)).toList());
            consumer.seekToBeginning(consumer.assignment());

            int read = 0;
            while (read < topics.size()) {
                read += consumer.poll(Duration.ofSeconds(1)).count();
            }
        }
    }
}
