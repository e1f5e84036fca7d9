package ledger;

import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes one record that is dated ten minutes ahead. Kafka's own tools can't set a timestamp. */
public final class FutureRecord {
    private FutureRecord() {}

    /** The arguments are the client's settings and the topic. */
    public static void main(String[] arguments) throws Exception {
        Properties settings = new Properties();
        try (Reader reader = Files.newBufferedReader(Path.of(arguments[0]))) {
            settings.load(reader);
        }

        long timestamp = Instant.now().plus(Duration.ofMinutes(10)).toEpochMilli();
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<String, String>(arguments[1], 0, timestamp, null, "ahead"))
                    .get();
        }
    }
}
