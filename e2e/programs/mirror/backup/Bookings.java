package backup;

import static harness.Wait.expect;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;

import harness.Background;
import harness.Child;
import harness.Listener;
import harness.Scene;
import harness.Wait;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** An application with exactly-once that copies each record of a topic to several others. It has a producer for each partition. */
record Bookings(Scene scene, String group, String input, List<String> outputs) {
    static final int OUTPUT_PARTITIONS = 2;

    /** Starts the Java client, whose transactions each have an epoch. Returns the step that ends it. */
    Wait.Step startJava(int number, int pauseMillis, long seed) {
        Random random = new Random(seed);
        var partition = new TopicPartition(input, number);
        var consumer =
                scene.east.records.consumer(READ_COMMITTED, Map.of("group.id", group, "enable.auto.commit", "false"));
        consumer.assign(List.of(partition));
        var producer = scene.east.records.producer("transactional.id=" + group + "-" + number, "linger.ms=0");
        producer.initTransactions();

        List<ConsumerRecord<byte[], byte[]>> waiting = new ArrayList<>();
        Background worker = new Background(0, () -> {
            if (waiting.isEmpty()) {
                consumer.poll(Duration.ofMillis(100)).forEach(waiting::add);
                return;
            }
            var records = waiting.subList(0, Math.min(waiting.size(), 1 + random.nextInt(3)));

            producer.beginTransaction();
            for (String output : outputs) {
                for (var record : records) {
                    int target = random.nextInt(OUTPUT_PARTITIONS);
                    producer.send(new ProducerRecord<>(output, target, null, record.value()));
                }
                Thread.sleep(random.nextInt(pauseMillis + 1));
            }
            var position = new OffsetAndMetadata(records.get(records.size() - 1).offset() + 1);
            producer.sendOffsetsToTransaction(Map.of(partition, position), consumer.groupMetadata());

            if (random.nextInt(10) == 0) {
                producer.flush();
                producer.abortTransaction();
            } else {
                producer.commitTransaction();
                records.clear();
            }
        });
        Wait.Step end = () -> {
            worker.finish();
            producer.close();
            consumer.close();
        };
        scene.atEnd(end);
        return end;
    }

    /** Starts librdkafka, whose transactions all have the same epoch. Returns the step that kills it. */
    Wait.Step startLibrdkafka(int number, int pauseMillis, long seed) throws Exception {
        var options = scene.world.options;
        String line = "%s %s/bookings.py %s %s %s %d %d %d %s"
                .formatted(
                        options.python,
                        options.pythonPrograms,
                        String.join(",", scene.east.addresses(Listener.INTERNAL)),
                        group,
                        input,
                        number,
                        pauseMillis,
                        seed,
                        String.join(" ", outputs));
        var log = options.work.resolve(group + "-" + number + ".log");
        Child process = new Child(List.of(line.split(" ")), log);
        scene.atEnd(process::kill);

        return () -> {
            expect(process.isAlive(), "librdkafka has failed, see " + log);
            process.kill();
        };
    }

    /** Expects that each restored output has exactly the inputs before the group's offsets. Returns their number. */
    int expectExactlyOnce(String prefix) throws Exception {
        var positions = scene.west.groups.positions(prefix + group);
        var inputs = scene.west.records.read(prefix + input, READ_COMMITTED);

        List<String> processed = new ArrayList<>();
        for (int number = 0; number < inputs.size(); number++) {
            long position = positions.getOrDefault(new TopicPartition(prefix + input, number), 0L);
            expect(position > 0, "%s%s has processed nothing of partition %d".formatted(prefix, group, number));
            inputs.get(number).stream()
                    .filter(row -> row.offset() < position)
                    .forEach(row -> processed.add(row.content().start()));
        }
        processed.sort(null);

        for (String output : outputs) {
            List<String> written = scene.west.records.read(prefix + output, READ_COMMITTED).stream()
                    .flatMap(List::stream)
                    .map(row -> row.content().start())
                    .sorted()
                    .toList();
            expect(
                    written.equals(processed),
                    "%s%s has %d records, which aren't the %d that its group has processed"
                            .formatted(prefix, output, written.size(), processed.size()));
        }
        return processed.size();
    }
}
