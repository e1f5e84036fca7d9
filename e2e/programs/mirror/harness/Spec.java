package harness;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** The file of settings that the operator gives to a mirror's pod. */
public final class Spec {
    private static final ObjectMapper JSON = new ObjectMapper();
    private final ObjectNode settings = JSON.createObjectNode();
    private int generation;
    /** Names of topics and groups. A `*` at the end stands for any text. */
    public List<String> topics = List.of();

    public List<String> groups = List.of();

    /** Sets a field. `path` is, for example, `spec.promotion.loss`. */
    public Spec set(String path, Object value) {
        String[] names = path.split("\\.");
        ObjectNode parent = settings;
        for (String name : Arrays.copyOf(names, names.length - 1)) {
            parent = parent.withObjectProperty(name);
        }
        parent.set(names[names.length - 1], JSON.valueToTree(value));
        return this;
    }

    public String topicPrefix() {
        return settings.path("spec").path("topicPrefix").asText("");
    }

    /** The text of the next generation. */
    public String render() {
        set("revision.generation", ++generation);
        set("spec.topics", topics.stream().map(Spec::pattern).toList());
        set("spec.groups", groups.stream().map(Spec::pattern).toList());
        return settings.toPrettyString();
    }

    public static Map<String, String> pattern(String name) {
        return Map.of("name", name.replace("*", ""), "patternType", name.endsWith("*") ? "Prefixed" : "Literal");
    }
}
