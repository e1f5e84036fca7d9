package dev.productionkafka.metrics;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.registry.PrometheusScrapeRequest;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.function.Predicate;
import javax.management.JMException;
import javax.management.JMRuntimeException;
import javax.management.MBeanServer;

/**
 * Reads only the attributes that a request asks for. The JMX exporter's own collector has the same names. But for
 * each request, it reads every attribute of every MBean and looks it up once for each rule. That takes a broker with
 * 1,000 topics seconds, and fills its heap.
 */
final class MBeanCollector implements MultiCollector {
    /** Kafka has these for each user that was active in the last hour, so only the highest values are exported. */
    private static final Map<String, Integer> MAX_SERIES =
            Map.of("kafka_server_quota_throttle_time_ms", 100, "kafka_server_quota_byte_rate", 1000);

    private final Configuration configuration;
    private final Gauge duration;
    private final Gauge failed;
    private final Gauge cached;
    private MBeanServer server;
    private SeriesIndex index;

    MBeanCollector(Configuration configuration, PrometheusRegistry registry) {
        this.configuration = configuration;
        duration = gauge("jmx_scrape_duration_seconds", "Duration of the previous scrape.", registry);
        failed = gauge("jmx_scrape_error", "1 if the previous scrape has failed.", registry);
        cached = gauge("jmx_scrape_cached_beans", "Attributes of MBeans that match a rule.", registry);

        for (String name : List.of("jmx_config_reload_success", "jmx_config_reload_failure")) {
            Counter.builder().name(name).help("Always 0, because the configuration is immutable.").register(registry);
        }
    }

    @Override
    public MetricSnapshots collect() {
        return collect(name -> true, null);
    }

    @Override
    public MetricSnapshots collect(Predicate<String> isWanted, PrometheusScrapeRequest request) {
        long start = System.nanoTime();
        List<MetricSnapshot> snapshots = new ArrayList<>();
        int attributes = 0;
        boolean hasFailed = false;

        for (Map.Entry<String, List<Series>> metric : seriesByMetric().entrySet()) {
            attributes += metric.getValue().size();
            try {
                if (isWanted.test(metric.getKey())) {
                    snapshots.add(snapshot(metric.getValue()));
                }
            } catch (IllegalArgumentException error) {
                System.err.println("The metric " + metric.getKey() + " can't be exported: " + error);
                hasFailed = true;
            }
        }
        snapshots.removeIf(snapshot -> snapshot.getDataPoints().isEmpty());

        cached.set(attributes);
        failed.set(hasFailed ? 1 : 0);
        duration.set((System.nanoTime() - start) / 1e9);
        return new MetricSnapshots(snapshots);
    }

    /** Creates the index with the first scrape, so that it doesn't slow down Kafka's start. */
    private synchronized Map<String, List<Series>> seriesByMetric() {
        if (index == null) {
            server = ManagementFactory.getPlatformMBeanServer();
            try {
                index = new SeriesIndex(server, configuration);
            } catch (JMException error) {
                throw new IllegalStateException("can't watch the MBean server", error);
            }
        }
        return index.byMetric();
    }

    private MetricSnapshot snapshot(List<Series> all) {
        Series first = all.get(0);
        MetricMetadata metadata = new MetricMetadata(first.metric(), first.help());

        if (first.isCounter()) {
            List<CounterDataPointSnapshot> points = new ArrayList<>();
            for (Series series : all) {
                read(series).ifPresent(value -> points.add(new CounterDataPointSnapshot(value, series.labels(), null, 0)));
            }
            return new CounterSnapshot(metadata, points);
        }

        List<GaugeDataPointSnapshot> points = new ArrayList<>();
        for (Series series : all) {
            read(series).ifPresent(value -> points.add(new GaugeDataPointSnapshot(value, series.labels(), null)));
        }
        Integer limit = MAX_SERIES.get(first.metric());
        return new GaugeSnapshot(metadata, limit == null ? points : highest(points, limit));
    }

    /** The average delay of a user that isn't throttled is NaN. */
    private static List<GaugeDataPointSnapshot> highest(List<GaugeDataPointSnapshot> points, int limit) {
        return points.stream()
                .filter(point -> point.getValue() > 0)
                .sorted(Comparator.comparingDouble(GaugeDataPointSnapshot::getValue).reversed())
                .limit(limit)
                .toList();
    }

    private OptionalDouble read(Series series) {
        Object value;
        try {
            value = server.getAttribute(series.bean(), series.attribute());
        } catch (JMException | JMRuntimeException unknown) {
            // The MBean was just removed, or its part of Kafka hasn't started. An unknown value has no series.
            return OptionalDouble.empty();
        }

        if (value instanceof Number number) {
            return OptionalDouble.of(number.doubleValue());
        }
        if (value instanceof Boolean isTrue) {
            return OptionalDouble.of(isTrue ? 1 : 0);
        }
        return OptionalDouble.empty();
    }

    private static Gauge gauge(String name, String help, PrometheusRegistry registry) {
        return Gauge.builder().name(name).help(help).register(registry);
    }
}
