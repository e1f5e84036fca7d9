package dev.productionkafka.metrics;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.MBeanServerDelegate;
import javax.management.MBeanServerNotification;
import javax.management.NotificationListener;
import javax.management.ObjectName;

/**
 * The series of all registered MBeans. The rules are applied once to each MBean. Kafka registers an MBean again when its
 * attributes change.
 */
final class SeriesIndex {
    /** Alerts and dashboards expect these requests also from an idle broker. */
    private static final Set<String> ALWAYS_EXPORTED = Set.of("Produce", "Fetch", "FetchConsumer", "FetchFollower");

    private final MBeanServer server;
    private final Configuration configuration;
    private final Map<ObjectName, Registration> registrations = new ConcurrentHashMap<>();
    private final AtomicBoolean hasChanged = new AtomicBoolean();
    private Map<String, List<Series>> byMetric = Map.of();

    private static final class Registration {
        /** Null until the first scrape after the registration. */
        List<Series> series;
    }

    SeriesIndex(MBeanServer server, Configuration configuration) throws JMException {
        this.server = server;
        this.configuration = configuration;

        NotificationListener listener = (event, unused) -> update(((MBeanServerNotification) event).getMBeanName());
        server.addNotificationListener(MBeanServerDelegate.DELEGATE_NAME, listener, null, null);
        server.queryNames(null, null).forEach(this::update);
    }

    /** The series of each metric. Only one thread at a time may call this. */
    Map<String, List<Series>> byMetric() {
        if (hasChanged.getAndSet(false)) {
            byMetric = group();
        }
        return byMetric;
    }

    /** Runs in Kafka's threads, so it must not wait for a scrape. */
    private void update(ObjectName name) {
        if (configuration.selects(name)) {
            // Notifications of two threads can arrive in the wrong order, so the server decides.
            registrations.compute(name, (key, old) -> server.isRegistered(name) ? new Registration() : null);
            hasChanged.set(true);
        }
    }

    private Map<String, List<Series>> group() {
        Map<String, List<Series>> grouped = new HashMap<>();
        Set<String> requests = exportedRequests();
        registrations.forEach((name, registration) -> {
            if (isAboutRequest(name) && !requests.contains(name.getKeyProperty("request"))) {
                return;
            }
            if (registration.series == null) {
                registration.series = seriesOf(name);
            }
            for (Series series : registration.series) {
                grouped.computeIfAbsent(series.metric(), metric -> new ArrayList<>()).add(series);
            }
        });

        for (List<Series> all : grouped.values()) {
            // Prometheus' library sorts in each scrape, which is quick if the order is already right.
            all.sort(Comparator.comparing(Series::labels));
            if (all.stream().map(Series::labels).distinct().count() < all.size()) {
                all.replaceAll(Series::withObjectName);
            }
        }
        return grouped;
    }

    /**
     * Kafka has histograms for all kinds of request, most of which never occur. It registers the counters of a kind with
     * its first request.
     */
    private Set<String> exportedRequests() {
        Set<String> requests = new HashSet<>(ALWAYS_EXPORTED);
        for (ObjectName name : registrations.keySet()) {
            if (isAboutRequest(name) && name.getKeyProperty("name").endsWith("PerSec")) {
                requests.add(name.getKeyProperty("request"));
            }
        }
        return requests;
    }

    private static boolean isAboutRequest(ObjectName name) {
        return "RequestMetrics".equals(name.getKeyProperty("type"))
                && name.getKeyProperty("name") != null
                && name.getKeyProperty("request") != null;
    }

    private List<Series> seriesOf(ObjectName name) {
        List<Series> all = new ArrayList<>();
        try {
            for (MBeanAttributeInfo attribute : server.getMBeanInfo(name).getAttributes()) {
                firstMatch(name, attribute.getName()).ifPresent(all::add);
            }
        } catch (InstanceNotFoundException removed) {
            return List.of();
        } catch (JMException | RuntimeException error) {
            System.err.println("The MBean " + name + " is missing in the metrics: " + error);
        }
        return List.copyOf(all);
    }

    private Optional<Series> firstMatch(ObjectName name, String attribute) {
        for (Rule rule : configuration.rules()) {
            Optional<Series> series = rule.apply(name, attribute);
            if (series.isPresent()) {
                return series;
            }
        }
        return Optional.empty();
    }
}
