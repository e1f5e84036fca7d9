package dev.productionkafka.metrics;

import io.prometheus.jmx.shaded.org.yaml.snakeyaml.Yaml;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.management.MalformedObjectNameException;
import javax.management.ObjectName;

/** The parts of {@code jmx-exporter.yaml} that the operator uses. Names of metrics and labels are always in lower case. */
record Configuration(List<ObjectName> included, List<ObjectName> excluded, List<Rule> rules) {
    static Configuration read(File file) throws IOException, MalformedObjectNameException {
        Map<String, Object> yaml = new Yaml().load(Files.readString(file.toPath()));

        List<Rule> rules = new ArrayList<>();
        for (Object rule : (List<?>) yaml.get("rules")) {
            rules.add(Rule.parse((Map<?, ?>) rule));
        }
        return new Configuration(patterns(yaml.get("includeObjectNames")), patterns(yaml.get("excludeObjectNames")), rules);
    }

    boolean selects(ObjectName name) {
        return included.stream().anyMatch(pattern -> pattern.apply(name))
                && excluded.stream().noneMatch(pattern -> pattern.apply(name));
    }

    private static List<ObjectName> patterns(Object list) throws MalformedObjectNameException {
        List<ObjectName> patterns = new ArrayList<>();
        for (Object pattern : (List<?>) list) {
            patterns.add(new ObjectName((String) pattern));
        }
        return patterns;
    }
}
