package dev.productionkafka.metrics;

import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.PrometheusNaming;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.ObjectName;

/** A rule of the JMX exporter. Its pattern is matched against {@code domain<key=value, key=value><>attribute}. */
record Rule(Pattern pattern, Pattern attributePattern, String metric, boolean isCounter, Map<?, ?> labels) {
    private static final String BEFORE_ATTRIBUTE = "><>";
    /** A key with its value and the comma after it. A value in quotes can contain commas. */
    private static final Pattern PROPERTY = Pattern.compile("\\G[^=]+=(?:\"(?:[^\"\\\\]|\\\\.)*+\"|[^,\"]*),");
    private static final Pattern SEPARATORS = Pattern.compile("[^a-zA-Z0-9:]+");

    static Rule parse(Map<?, ?> yaml) {
        String pattern = (String) yaml.get("pattern");
        String attribute = pattern.substring(pattern.indexOf(BEFORE_ATTRIBUTE) + BEFORE_ATTRIBUTE.length());
        Map<?, ?> labels = yaml.containsKey("labels") ? (Map<?, ?>) yaml.get("labels") : Map.of();
        boolean isCounter = "COUNTER".equals(yaml.get("type"));

        return new Rule(Pattern.compile(pattern), Pattern.compile(attribute), (String) yaml.get("name"), isCounter, labels);
    }

    Optional<Series> apply(ObjectName bean, String attribute) {
        // Most attributes have no rule, and the whole pattern would backtrack a lot before it fails.
        if (!attributePattern.matcher(attribute).lookingAt()) {
            return Optional.empty();
        }

        Matcher match = pattern.matcher(text(bean, attribute));
        if (!match.lookingAt()) {
            return Optional.empty();
        }

        Labels.Builder values = Labels.builder();
        labels.forEach((key, value) -> values.label(name(expand(match, key)), expand(match, value)));
        String name = PrometheusNaming.sanitizeMetricName(name(expand(match, metric)));
        return Optional.of(new Series(bean, attribute, name.intern(), isCounter, values.build()));
    }

    static String text(ObjectName bean, String attribute) {
        String properties = PROPERTY.matcher(bean.getKeyPropertyListString()).replaceAll("$0 ");
        return bean.getDomain() + "<" + properties + BEFORE_ATTRIBUTE + attribute;
    }

    /** Replaces {@code $1} to {@code $9} with the groups of the match. */
    private static String expand(Matcher match, Object template) {
        String[] parts = template.toString().split("\\$");
        StringBuilder text = new StringBuilder(parts[0]);
        for (int index = 1; index < parts.length; index++) {
            String part = parts[index];
            text.append(match.group(part.charAt(0) - '0')).append(part.substring(1));
        }
        return text.toString();
    }

    private static String name(String text) {
        return SEPARATORS.matcher(text).replaceAll("_").toLowerCase(Locale.ROOT);
    }
}
