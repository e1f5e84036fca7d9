package mirror;

import static harness.Wait.expect;

import harness.Child;
import harness.Cluster;
import harness.Wait;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** What a process has needed from the first record that it has written to the last one that it has committed. */
record Copying(double seconds, double cpuSeconds, double peakMebibytes) {
    /** Markers also take offsets, so the end is only known once the copies don't grow any more. */
    private static final Duration QUIET = Duration.ofSeconds(3);

    private record Sample(long offsets, long nanos, double cpuSeconds) {}

    /** Waits until the process has copied the records, kills it, and counts them. */
    static Copying measure(Child process, Cluster target, List<TopicPartition> partitions, int records)
            throws Exception {
        Watch watch = new Watch(process, target, partitions);
        Sample first = watch.awaitFirst();
        Sample last = watch.awaitLast(records);
        double peak = process.peakMebibytes();
        process.kill();
        long found = 0;
        for (String topic : watch.topics) {
            found += target.records.read(topic, IsolationLevel.READ_COMMITTED).stream()
                    .mapToLong(List::size)
                    .sum();
        }
        Wait.expectEqual("the number of copied records", (long) records, found);
        return new Copying((last.nanos - first.nanos) / 1e9, last.cpuSeconds - first.cpuSeconds, peak);
    }

    private static final class Watch {
        private final Child process;
        private final Cluster target;
        private final List<TopicPartition> partitions;
        private final List<String> topics;
        private final long deadline =
                System.nanoTime() + Wait.patience.multipliedBy(2).toNanos();

        Watch(Child process, Cluster target, List<TopicPartition> partitions) {
            this.process = process;
            this.target = target;
            this.partitions = partitions;
            topics = partitions.stream().map(TopicPartition::topic).distinct().toList();
        }

        Sample awaitFirst() throws Exception {
            Sample sample;
            do {
                sample = sample(IsolationLevel.READ_UNCOMMITTED);
            } while (sample.offsets == 0);
            return sample;
        }

        Sample awaitLast(int records) throws Exception {
            Sample last = sample(IsolationLevel.READ_COMMITTED);
            while (last.offsets < records || System.nanoTime() - last.nanos < QUIET.toNanos()) {
                Sample sample = sample(IsolationLevel.READ_COMMITTED);
                last = sample.offsets > last.offsets ? sample : last;
            }
            return last;
        }

        /** Asks less often for many partitions, because the answer takes CPU from the copying. */
        private Sample sample(IsolationLevel isolation) throws Exception {
            Thread.sleep(25 + partitions.size() / 20);
            expect(process.isAlive() && System.nanoTime() < deadline, "the records weren't copied; see the logs");
            var existing = target.admin.listTopics().names().get();
            var asked = partitions.stream()
                    .filter(partition -> existing.contains(partition.topic()))
                    .toList();
            long offsets = target.topics.offsets(asked, OffsetSpec.latest(), isolation).values().stream()
                    .mapToLong(end -> end)
                    .sum();
            return new Sample(offsets, System.nanoTime(), process.cpuSeconds());
        }
    }
}
