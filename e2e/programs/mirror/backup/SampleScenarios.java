package backup;

import static backup.BackupScenarios.restore;
import static backup.BackupScenarios.writeSample;
import static harness.Scenario.shared;
import static harness.Scene.first;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;

import harness.Records;
import harness.Row;
import harness.Scenario;
import harness.Scene;
import harness.Wait;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Buckets with each kind of object. A release adds its folder `recorded-by-this` to `src/tests/released/backups`. */
public final class SampleScenarios {
    public static final List<Scenario> ALL = List.of(
            shared("backup: the samples of releases are restored", SampleScenarios::committed),
            shared("backup: a sample that this or the last release records is restored", SampleScenarios::recorded));

    private static final List<String> RELEASES = List.of("0.5.0", "0.6.0");
    private static final String ORDERS = "recorded-orders";
    private static final String TABLE = "recorded-table";
    private static final String GONE = "recorded-gone";
    private static final String GROUP = "recorded-readers";

    private SampleScenarios() {}

    private static void committed(Scene scene) throws Exception {
        Bucket bucket = Bucket.s3(scene);
        var orders = scene.east.records.read(writeSample(scene, scene.name("expected")));

        for (String release : RELEASES) {
            expectRestored(scene, bucket, scene.world.options.samples.resolve(release), orders);
        }
    }

    private static void recorded(Scene scene) throws Exception {
        var binaries = Map.of("last", scene.released(), "this", scene.world.options.binary);
        Bucket bucket = Bucket.s3(scene);

        var orders = scene.east.records.read(writeSample(scene, ORDERS));
        scene.east.groups.commit(GROUP, first(ORDERS), orders.get(7).offset());
        scene.east.topics.create(TABLE, 1, "cleanup.policy=compact", "min.insync.replicas=1");
        scene.east.records.write(3, index -> new ProducerRecord<>(TABLE, Records.bytes("key" + index), new byte[1]));

        for (var binary : binaries.entrySet()) {
            Path folder = Files.createDirectories(scene.world.options.work.resolve("recorded-by-" + binary.getKey()));
            scene.east.records.write(scene.east.topics.create(GONE, 1), 5);

            BackupPods backup = BackupPods.backup(scene, scene.east, bucket).binary(binary.getValue());
            backup.storage(Map.of("url", folder.toString())).of("recorded-*");
            backup.set("interval", "5s").set("retention", "40s").start().awaitSaved();
            Wait.until("the table is copied again", () -> expect(entries(folder, "records/" + TABLE) > 1, "not yet"));
            backup.awaitSaved();

            scene.east.topics.delete(GONE);
            Wait.until("the deletion is noted", () -> expect(entries(folder, "deleted") > 0, "not yet"));
            backup.awaitSaved().kill();
            expectRestored(scene, bucket, folder, orders);
        }
    }

    private static long entries(Path folder, String directory) throws Exception {
        if (!Files.exists(folder.resolve(directory))) {
            return 0;
        }
        try (var files = Files.list(folder.resolve(directory))) {
            return files.count();
        }
    }

    private static void expectRestored(Scene scene, Bucket bucket, Path sample, List<Row> orders) throws Exception {
        var storage = Map.of("url", sample.toString());
        String prefix = sample.getFileName() + ".";

        BackupPods all =
                restore(scene, bucket).storage(storage).of("recorded-*").prefix(prefix);
        String notes = all.start().awaitRestored().awaitText("notes", "former topic");
        Row.expectSame(prefix + ORDERS, orders, scene.west.records.read(prefix + ORDERS));
        expectEqual("the group", 7L, scene.west.groups.position(prefix + GROUP, first(prefix + ORDERS)));
        expectEqual("the table", 3L, scene.west.topics.size(prefix + TABLE));

        String until = notes.split("until: ")[1].split(" ")[0];
        BackupPods gone = restore(scene, bucket).storage(storage).of(GONE).prefix(prefix);
        gone.set("until", until).start().awaitPhase("Succeeded");
        expectEqual("the deleted topic", 5L, scene.west.topics.size(prefix + GONE));
    }
}
