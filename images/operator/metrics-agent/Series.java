package dev.productionkafka.metrics;

import io.prometheus.metrics.model.snapshots.Labels;
import javax.management.ObjectName;

/** An attribute of an MBean, and its name in Prometheus. The name of a counter is without {@code _total}. */
record Series(ObjectName bean, String attribute, String metric, boolean isCounter, Labels labels) {
    String help() {
        return bean.getDomain() + ":name=" + bean.getKeyProperty("name") + ",type=" + bean.getKeyProperty("type")
                + ",attribute=" + attribute;
    }

    /** Adds the label with which the JMX exporter distinguishes series that would otherwise be the same. */
    Series withObjectName() {
        return new Series(bean, attribute, metric, isCounter, labels.add("_objectname", Rule.text(bean, attribute)));
    }
}
