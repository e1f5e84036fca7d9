import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * A Kafka Streams application with exactly-once, a repartition topic and a state store. It reads "ITEM AMOUNT" from the topic
 * `sales`, and writes the sum of each item to `sums`. Its argument is a file with the client's settings.
 */
public final class Totals {
    private Totals() {}

    public static void main(String[] arguments) throws Exception {
        Properties settings = new Properties();
        try (var file = Files.newInputStream(Path.of(arguments[0]))) {
            settings.load(file);
        }
        settings.put(StreamsConfig.APPLICATION_ID_CONFIG, "totals");
        settings.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        settings.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        settings.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        settings.put(StreamsConfig.REPARTITION_PURGE_INTERVAL_MS_CONFIG, 100);
        settings.put(StreamsConfig.consumerPrefix("session.timeout.ms"), 10_000);

        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("sales")
                .selectKey((key, sale) -> sale.split(" ")[0])
                .mapValues(sale -> sale.split(" ")[1])
                .groupByKey()
                .reduce(
                        (sum, amount) -> String.valueOf(Long.parseLong(sum) + Long.parseLong(amount)),
                        Materialized.as(Stores.inMemoryKeyValueStore("sums")))
                .toStream()
                .to("sums");

        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        // A thread may read a new internal topic before the operator has allowed that.
        streams.setUncaughtExceptionHandler(error -> {
            System.out.println("replacing a thread after " + error);
            return StreamThreadExceptionResponse.REPLACE_THREAD;
        });
        Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
        streams.start();
    }
}
