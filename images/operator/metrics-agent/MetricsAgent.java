package dev.productionkafka.metrics;

import io.prometheus.jmx.BuildInfoMetrics;
import io.prometheus.jmx.common.http.HTTPServerFactory;
import io.prometheus.metrics.instrumentation.jvm.JvmMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import javax.management.MalformedObjectNameException;

/**
 * Starts Prometheus' JMX exporter with {@link MBeanCollector} in place of the exporter's own collector. The HTTP server,
 * the formats and the metrics of the JVM are the exporter's.
 */
public final class MetricsAgent {
    private MetricsAgent() {}

    /** The argument is {@code PORT:FILE}, as for the exporter. */
    public static void premain(String argument) throws IOException, MalformedObjectNameException {
        String[] parts = argument.split(":", 2);
        int port = Integer.parseInt(parts[0]);
        File file = new File(parts[1]);

        PrometheusRegistry registry = new PrometheusRegistry();
        new BuildInfoMetrics().register(registry);
        JvmMetrics.builder().register(registry);
        registry.register(new MBeanCollector(Configuration.read(file), registry));
        registry.register(new SegmentCollector(new File("/var/lib/kafka")));

        new HTTPServerFactory().createHTTPServer(InetAddress.getByName("0.0.0.0"), port, registry, file);
    }
}
