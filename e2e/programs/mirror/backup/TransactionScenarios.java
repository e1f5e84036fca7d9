package backup;

import static backup.BackupScenarios.restore;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;

import harness.Records;
import harness.Report;
import harness.Row;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** A restore has each transaction whole or not at all, and the offsets of groups match. */
public final class TransactionScenarios {
    public static final List<Scenario> ALL = List.of(
            Scenario.shared("backup: an open transaction is left out, and others are not", TransactionScenarios::open),
            Scenario.alone(
                    "backup: twenty restores under load from Java and librdkafka split no transaction",
                    TransactionScenarios::underLoad));

    private static final int RESTORES = 20;

    private TransactionScenarios() {}

    private static void underLoad(Scene scene) throws Exception {
        Random random = new Random(scene.world.options.seed);
        scene.notes.add("seed " + scene.world.options.seed);
        Bucket bucket = Bucket.s3(scene);

        // The second application reads what the first one commits.
        String orders = scene.east.topics.create(scene.name("orders"), 6);
        String debits = scene.east.topics.create(scene.name("debits"), Bookings.OUTPUT_PARTITIONS);
        String credits = scene.east.topics.create(scene.name("credits"), Bookings.OUTPUT_PARTITIONS);
        String totals = scene.east.topics.create(scene.name("totals"), Bookings.OUTPUT_PARTITIONS);
        var booking = new Bookings(scene, scene.name("booking"), orders, List.of(debits, credits));
        var summing = new Bookings(scene, scene.name("summing"), credits, List.of(totals));

        // Most producers never pause, and two keep their transactions open for a while.
        List<Wait.Step> load = new ArrayList<>(List.of(scene.load(orders)));
        for (int number = 0; number < 3; number++) {
            int pauseMillis = number == 0 ? 400 : 0;
            load.add(booking.startJava(number, pauseMillis, random.nextInt()));
            load.add(booking.startLibrdkafka(3 + number, pauseMillis, random.nextInt()));
        }
        load.add(summing.startJava(0, 0, random.nextInt()));
        load.add(summing.startLibrdkafka(1, 0, random.nextInt()));
        Wait.until("all producers have committed", () -> {
            expectEqual(
                    "booking", 6, scene.east.groups.positions(booking.group()).size());
            expectEqual(
                    "summing", 2, scene.east.groups.positions(summing.group()).size());
        });

        BackupPods backup = BackupPods.backup(scene, scene.east, bucket).start();
        backup.awaitSaved().awaitSaved().awaitSaved();
        Instant begun = Instant.now();

        // The first half restores the newest state, as after a disaster.
        List<Report> reports = new ArrayList<>();
        for (int number = 0; number < RESTORES / 2; number++) {
            Thread.sleep(random.nextInt(1000));
            reports.add(restored(restore(scene, bucket), number));
            if (number == RESTORES / 4) {
                backup.pods(2).start();
            }
        }
        int millis = (int) Duration.between(begun, Instant.now()).toMillis();
        backup.awaitSaved().kill();
        for (Wait.Step end : load) {
            end.run();
        }

        int exact = 0;
        var allOrders = scene.east.records.read(orders);
        for (int number = RESTORES / 2; number < RESTORES; number++) {
            Instant until = begun.plusMillis(random.nextInt(millis));
            reports.add(restored(restore(scene, bucket).set("until", until.toString()), number));

            var expected = allOrders.stream().takeWhile(row -> row.content().timestamp() <= until.toEpochMilli());
            var found = scene.west.records.read(prefix(number) + orders);
            Row.expectSame(orders, allOrders.subList(0, found.size()), found);
            if (found.size() == expected.count()) {
                exact++;
            }
        }
        // A time while the pods read the log end offsets for a checkpoint gets those ends.
        expect(exact >= RESTORES / 4, "the topic without transactions reaches `until` in only " + exact + " restores");

        List<Integer> booked = new ArrayList<>();
        for (int number = 0; number < RESTORES; number++) {
            booked.add(booking.expectExactlyOnce(prefix(number)));
            summing.expectExactlyOnce(prefix(number));
        }
        scene.notes.add("orders that each restore has booked: " + booked);
        scene.notes.add(reports.get(0).expectText("notes", "each transaction is whole"));

        long checkpoints =
                reports.stream().map(it -> it.time("checkpoint")).distinct().count();
        expect(checkpoints >= RESTORES / 3, "only " + checkpoints + " checkpoints could be used");
    }

    private static String prefix(int number) {
        return "r" + number + ".";
    }

    private static Report restored(BackupPods restore, int number) throws Exception {
        Report report = restore.prefix(prefix(number)).start().awaitPhase("Succeeded");
        restore.kill();
        return report;
    }

    private static void open(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        String debits = scene.topic("debits", 0);
        String credits = scene.topic("credits", 0);

        try (var slow = scene.east.records.producer("transactional.id=" + scene.name("slow"));
                var fast = scene.east.records.producer("transactional.id=" + scene.name("fast"))) {
            slow.initTransactions();
            fast.initTransactions();

            // The first record of the open transaction comes before those of the committed one.
            slow.beginTransaction();
            send(slow, debits, "slow");
            fast.beginTransaction();
            send(fast, debits, "fast");
            send(fast, credits, "fast");
            fast.commitTransaction();
            scene.east.records.write(new TopicPartition(debits, 0), 1, 20);

            BackupPods backup = BackupPods.backup(scene, scene.east, bucket).start();
            Instant until = backup.await("has a checkpoint", it -> it.json().hasNonNull("lastCheckpoint"))
                    .time("lastCheckpoint");

            // The bucket has nothing after the open transaction's record yet, and no earlier checkpoint.
            BackupPods early = restore(scene, bucket).set("dryRun", true).start();
            scene.notes.add(early.awaitPhase("Planned").expectText("gaps", "may be split"));

            Instant first = until;
            until = backup.await("has two more", it -> it.time("lastCheckpoint").isAfter(first.plusSeconds(4)))
                    .time("lastCheckpoint");
            send(slow, credits, "slow");
            slow.commitTransaction();
            backup.awaitSaved().awaitSaved().kill();

            restore(scene, bucket).set("until", until.toString()).start().awaitPhase("Succeeded");
            restore(scene, bucket).prefix("all.").start().awaitPhase("Succeeded");
            BackupPods split = restore(scene, bucket).prefix("split.").set("endAtCheckpoint", false);
            split.set("until", until.toString()).start().awaitPhase("Succeeded").expectText("notes", "may be split");
        }

        Row.expectSame(debits, scene.east.records.read(debits).subList(1, 3), scene.west.records.read(debits));
        expectEqual("the credits", List.of("fast"), values(scene, credits));
        expectEqual("all credits", List.of("fast", "slow"), values(scene, "all." + credits));
        expectEqual("all debits", 3, values(scene, "all." + debits).size());
        expectEqual(
                "the debits that were asked for",
                3,
                values(scene, "split." + debits).size());
    }

    private static void send(Producer<byte[], byte[]> producer, String topic, String value) throws Exception {
        producer.send(new ProducerRecord<>(topic, Records.bytes(value))).get();
    }

    private static List<String> values(Scene scene, String topic) throws Exception {
        var rows = scene.west.records.read(topic, READ_COMMITTED).get(0);
        return rows.stream().map(row -> row.content().start()).toList();
    }
}
