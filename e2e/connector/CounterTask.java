package connector;

import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/** Writes 500 numbers a second, and continues at the offset that Connect has stored. */
public final class CounterTask extends SourceTask {
    private static final Map<String, String> PARTITION = Map.of("counter", "only");
    /** The folder outlives the container, but not the pod. */
    private static final File CRASHED = new File("/tmp/crashed");

    private String topic;
    private long next;
    private long until;
    private long crashAt;

    @Override
    public String version() {
        return "1";
    }

    @Override
    public void start(Map<String, String> given) {
        Map<String, Object> settings = Counter.CONFIG.parse(given);
        topic = (String) settings.get("topic");
        until = (Long) settings.get("until");
        crashAt = (Long) settings.get("crash.at");
        Map<String, Object> offset = context.offsetStorageReader().offset(PARTITION);
        next = offset == null ? 0 : ((Number) offset.get("next")).longValue();
    }

    @Override
    public List<SourceRecord> poll() throws InterruptedException {
        Thread.sleep(100);
        List<SourceRecord> records = new ArrayList<>();
        for (; next < until && records.size() < 50; next++) {
            if (next == crashAt && CRASHED.mkdir()) {
                Runtime.getRuntime().halt(1);
            }
            records.add(new SourceRecord(PARTITION, Map.of("next", next + 1), topic, Schema.STRING_SCHEMA, Long.toString(next)));
        }
        return records;
    }

    @Override
    public void stop() {}
}
