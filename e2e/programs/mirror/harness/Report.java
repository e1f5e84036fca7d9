package harness;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A record of the topic in which a mirror reports. */
public record Report(JsonNode json) {
    /** Older versions don't say whether they have checked everything. */
    public boolean isGreen() {
        return json.path("checked").asBoolean(true) && problems().isEmpty() && lost().isEmpty();
    }

    public boolean isOpen() {
        return json.path("open").asBoolean();
    }

    public String state() {
        return json.path("mark").path("state").asText();
    }

    public String phase() {
        return json.path("phase").asText();
    }

    public List<String> problems() {
        return texts("problems");
    }

    public List<String> lost() {
        return texts("lost");
    }

    /** The entry of a topic in the report of a backup or a restore. */
    public JsonNode topic(String name) {
        for (JsonNode topic : json.path("topics")) {
            if (topic.path("name").asText().equals(name)) {
                return topic;
            }
        }
        throw new AssertionError("the report has no topic " + name + ": " + json);
    }

    /** Expects that a field has all these words, and returns it. */
    public String expectText(String field, String... words) {
        String text = json.path(field).toString();
        Wait.expect(
                Arrays.stream(words).allMatch(text::contains), field + " is " + text + ", without " + List.of(words));
        return text;
    }

    /** A missing time is before all others. */
    public Instant time(String field) {
        return json.hasNonNull(field) ? Instant.parse(json.get(field).asText()) : Instant.MIN;
    }

    private List<String> texts(String field) {
        List<String> texts = new ArrayList<>();
        json.path(field).forEach(text -> texts.add(text.asText()));
        return texts;
    }

    /** The texts that contain all fragments. */
    public static List<String> matching(List<String> texts, String... fragments) {
        return texts.stream()
                .filter(text -> Arrays.stream(fragments).allMatch(text::contains))
                .toList();
    }

    /** The part that says whether it is green. */
    public String summary() {
        return "phase %s, checked %s, problems %s, lost %s".formatted(phase(), json.get("checked"), problems(), lost());
    }
}
