package mirror;

import static harness.Wait.expect;

import com.fasterxml.jackson.databind.ObjectMapper;
import harness.Report;
import harness.Wait;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** Reads the reports of a mirror, and waits for what they say. */
final class Status {
    private static final ObjectMapper JSON = new ObjectMapper();
    /** Longer than a mirror waits before it takes over from a quiet cluster. */
    private static final Duration TAKEOVER = Duration.ofSeconds(20);

    private final Mirror mirror;
    private final Consumer<byte[], byte[]> consumer;
    private final List<Report> history = new ArrayList<>();

    Status(Mirror mirror) {
        this.mirror = mirror;
        consumer = mirror.target.records.consumer(IsolationLevel.READ_COMMITTED, Map.of("fetch.max.wait.ms", "100"));
        consumer.assign(List.of(new TopicPartition(Mirror.PREFIX + mirror.name, 0)));
    }

    /** All reports so far. */
    synchronized List<Report> history() throws Exception {
        for (boolean hasMore = true; hasMore; ) {
            var records = consumer.poll(Duration.ofMillis(150));
            for (var record : records) {
                history.add(new Report(JSON.readTree(record.value())));
            }
            hasMore = !records.isEmpty();
        }
        return List.copyOf(history);
    }

    /** The last report, if the current process has written it. */
    Report last() throws Exception {
        mirror.keepRunning();
        List<Report> all = history();
        expect(!all.isEmpty() && all.get(all.size() - 1).time("at").isAfter(mirror.started()), "there is no report");
        return all.get(all.size() - 1);
    }

    Report await(String what, Predicate<Report> condition) throws Exception {
        return Wait.value(mirror.name + " " + what, () -> {
            Report report = last();
            expect(condition.test(report), report.summary());
            return report;
        });
    }

    /** Waits until the mirror has no complaint, and says that it has everything that was written until now. */
    Report awaitGreen() throws Exception {
        Instant now = Instant.now();
        return await(
                "is green and complete",
                report -> report.isGreen() && report.time("completeUntil").isAfter(now));
    }

    String awaitProblem(String... fragments) throws Exception {
        return awaitText("reports a problem with ", Report::problems, fragments);
    }

    String awaitLoss(String... fragments) throws Exception {
        return awaitText("reports a loss with ", Report::lost, fragments);
    }

    private String awaitText(String what, Function<Report, List<String>> list, String... fragments) throws Exception {
        Report found = await(
                what + List.of(fragments),
                report -> !Report.matching(list.apply(report), fragments).isEmpty());
        return Report.matching(list.apply(found), fragments).get(0);
    }

    void awaitOpen() throws Exception {
        await("accepts writes", Report::isOpen);
    }

    void expectClosed() throws Exception {
        await("reports", report -> true);
        Wait.throughout(TAKEOVER, () -> expect(!last().isOpen(), mirror.name + " has taken over"));
    }

    void expectNoTakeover() throws Exception {
        expectClosed();
        await("says what blocks the switch", report -> report.json().hasNonNull("blocksSwitch"));
    }

    /** Expects that no report so far had a problem with these fragments. */
    void expectNever(String... fragments) throws Exception {
        for (Report report : history()) {
            List<String> found = Report.matching(report.problems(), fragments);
            expect(found.isEmpty(), mirror.name + " has reported " + found);
        }
    }

    synchronized void close() {
        consumer.close();
    }
}
