import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

/** Kafka Streams. It writes each greeting in capitals to the topic greetings-loud. */
public final class Shouter {
    private Shouter() {}

    public static void main(String[] arguments) throws Exception {
        var settings = new Properties();
        try (var file = Files.newInputStream(Path.of("/etc/kafka-credentials/connection.properties"))) {
            settings.load(file);
        }
        settings.put("application.id", "greeter-streams");
        settings.put("processing.guarantee", "exactly_once_v2");

        var builder = new StreamsBuilder();
        builder.stream("greetings", Consumed.with(Serdes.String(), Serdes.String()))
                .peek((key, greeting) -> System.out.println("read " + greeting))
                .mapValues(greeting -> greeting.toUpperCase(Locale.ROOT))
                .to("greetings-loud", Produced.with(Serdes.String(), Serdes.String()));

        var streams = new KafkaStreams(builder.build(), settings);
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
