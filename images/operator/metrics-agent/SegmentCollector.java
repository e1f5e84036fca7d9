package dev.productionkafka.metrics;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusScrapeRequest;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Reports where the active segment of each partition begins. All records before it are due for upload to tiered
 * storage. Kafka's own lag is a sum for the topic, and stays 0 while an upload hangs.
 */
final class SegmentCollector implements MultiCollector {
    private static final String OFFSETS = "kafka_log_active_segment_offset";
    private static final String COUNT = "kafka_log_partitions_with_closed_segments";
    /** The directories of deleted and future replicas end with a word. */
    private static final Pattern PARTITION = Pattern.compile(".+-\\d+");
    private static final Pattern SEGMENT = Pattern.compile("\\d{20}\\.log");

    private final File volumes;

    SegmentCollector(File volumes) {
        this.volumes = volumes;
    }

    /** A scrape of all metrics gets no series of single partitions. */
    @Override
    public MetricSnapshots collect() {
        return new MetricSnapshots();
    }

    @Override
    public MetricSnapshots collect(Predicate<String> isWanted, PrometheusScrapeRequest request) {
        if (!isWanted.test(OFFSETS)) {
            return collect();
        }

        List<GaugeDataPointSnapshot> offsets = new ArrayList<>();
        activeSegments().forEach((name, offset) -> offsets.add(point(offset, Labels.of("partition", name))));

        return new MetricSnapshots(
                new GaugeSnapshot(new MetricMetadata(OFFSETS), offsets),
                new GaugeSnapshot(new MetricMetadata(COUNT), List.of(point(offsets.size(), Labels.EMPTY))));
    }

    private Map<String, Long> activeSegments() {
        Map<String, Long> offsets = new TreeMap<>();
        for (String volume : names(volumes)) {
            File logs = new File(volumes, volume + "/kafka-log");
            for (String partition : names(logs)) {
                LongSummaryStatistics segments = names(new File(logs, partition)).stream()
                        .filter(SEGMENT.asMatchPredicate())
                        .mapToLong(name -> Long.parseLong(name.replace(".log", "")))
                        .summaryStatistics();

                if (segments.getCount() > 1 && PARTITION.matcher(partition).matches()) {
                    offsets.put(partition, segments.getMax());
                }
            }
        }
        return offsets;
    }

    /** Empty for a file, and for a directory that was just deleted. Kafka reports a volume that has failed. */
    private static List<String> names(File directory) {
        String[] names = directory.list();
        return names == null ? List.of() : List.of(names);
    }

    private static GaugeDataPointSnapshot point(long value, Labels labels) {
        return new GaugeDataPointSnapshot(value, labels, null);
    }
}
