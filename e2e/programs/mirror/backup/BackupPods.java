package backup;

import static harness.Scene.first;
import static harness.Wait.expect;
import static harness.Wait.expectEqual;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;

import com.fasterxml.jackson.databind.ObjectMapper;
import harness.Acls;
import harness.Child;
import harness.Cluster;
import harness.Listener;
import harness.Report;
import harness.Scene;
import harness.Spec;
import harness.Wait;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclBinding;

/** The processes of a backup or a restore, with the ACLs that the operator grants. */
final class BackupPods {
    private final Cluster cluster;
    final String name;
    private final String task;
    private final Path folder;
    private final Path secret;
    private final Spec spec = new Spec();
    private final List<Child> processes = new ArrayList<>();
    private Path binary;
    private String pattern;
    private String prefix = "";
    private int pods = 1;
    private int generation;

    private BackupPods(Scene scene, String task, Cluster cluster, Bucket bucket) throws Exception {
        this.cluster = cluster;
        this.task = task;
        folder = Files.createTempDirectory(scene.world.options.work, scene.name(task));
        name = folder.getFileName().toString();
        secret = bucket.secret;
        binary = scene.world.options.binary;
        pattern = scene.name("*");
        Files.copy(scene.world.ca.certificate, folder.resolve("ca.crt"));
        scene.world.ca.issue(name, folder.resolve("tls"));
        spec.set("name", name).set("uid", name).set("bootstrap", cluster.addresses(Listener.MTLS));
        spec.set("storage", bucket.storage()).set("task." + task, Map.of());
        scene.atEnd(this::kill);
    }

    static BackupPods backup(Scene scene, Cluster cluster, Bucket bucket) throws Exception {
        return new BackupPods(scene, "backup", cluster, bucket)
                .pods(1)
                .set("interval", "2s")
                .set("retention", "1h");
    }

    static BackupPods restore(Scene scene, Cluster cluster, Bucket bucket) throws Exception {
        return new BackupPods(scene, "restore", cluster, bucket);
    }

    BackupPods set(String field, Object value) {
        spec.set("task." + task + "." + field, value);
        return this;
    }

    /** Sets a field that backups and restores have in common. */
    BackupPods setShared(String field, Object value) {
        spec.set(field, value);
        return this;
    }

    BackupPods binary(Path program) {
        binary = program;
        return this;
    }

    BackupPods storage(Map<String, String> storage) {
        spec.set("storage", storage);
        return this;
    }

    /** The topics and the groups. */
    BackupPods of(String names) {
        pattern = names;
        return this;
    }

    BackupPods pods(int count) {
        pods = count;
        return set("pods", count);
    }

    BackupPods prefix(String text) {
        prefix = text;
        return set("prefix", text);
    }

    String reports() {
        return "__productionkafka-" + task + "-" + name + "_";
    }

    private List<AclBinding> acls() {
        List<AclBinding> all =
                new ArrayList<>(Acls.allowing(name, TOPIC, reports() + "*", READ, WRITE, CREATE, DESCRIBE_CONFIGS));
        all.addAll(Acls.allowing(name, CLUSTER, "kafka-cluster", DESCRIBE));
        if (task.equals("backup")) {
            all.addAll(Acls.allowing(name, TOPIC, pattern, READ, DESCRIBE_CONFIGS));
            all.addAll(Acls.allowing(name, GROUP, pattern, DESCRIBE));
            all.addAll(Acls.allowing(name, TOPIC, "__consumer_offsets", READ));
            all.addAll(Acls.allowing(name, TOPIC, "__transaction_state", READ));
            all.addAll(Acls.allowing(name, TRANSACTIONAL_ID, "*", DESCRIBE));
        } else {
            all.addAll(Acls.allowing(name, TOPIC, prefix + pattern, READ, WRITE, CREATE, ALTER_CONFIGS));
            all.addAll(Acls.allowing(name, GROUP, prefix + pattern, READ));
            all.addAll(Acls.allowing(name, TRANSACTIONAL_ID, reports() + "*", WRITE));
        }
        return all;
    }

    /** Those that run are killed first. */
    BackupPods start() throws Exception {
        kill();
        if (generation == 0) {
            cluster.acls.add(acls());
        }
        Path settings = writeSettings();
        for (int pod = 0; pod < pods; pod++) {
            String line = "env TMPDIR=%s %s backup-pod --settings %s --tls %s --secret %s --pod %d"
                    .formatted(folder, binary, settings, folder, secret, pod);
            processes.add(new Child(List.of(line.split(" ")), folder.resolve(pod + ".log")));
        }
        return this;
    }

    /** Writes the next generation of the settings, as the kubelet does for a pod that keeps running. */
    Path writeSettings() throws Exception {
        var patterns = List.of(Spec.pattern(pattern));
        spec.set("generation", ++generation).set("topics", patterns).set("groups", patterns);
        return Files.writeString(folder.resolve("settings.json"), spec.render());
    }

    void kill() throws InterruptedException {
        while (!processes.isEmpty()) {
            processes.remove(0).kill();
        }
    }

    Child process() {
        return processes.get(0);
    }

    /** The bytes of the records that wait for the next round. */
    long spooledBytes() throws Exception {
        try (var files = Files.list(folder.resolve(reports() + 0))) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        }
    }

    /** Waits for a report of the first process that is like this. */
    Report await(String what, Predicate<Report> is) throws Exception {
        Instant deadline = Instant.now().plus(Wait.patience);
        Report last = null;
        try (var consumer = cluster.records.consumer(READ_UNCOMMITTED, Map.of("retry.backoff.max.ms", "100"))) {
            consumer.assign(List.of(first(reports() + 0)));
            while (last == null || last.json().path("generation").asInt() != generation || !is.test(last)) {
                expect(process().isAlive() && Instant.now().isBefore(deadline), name + " never " + what + ": " + last);
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                    last = new Report(new ObjectMapper().readTree(record.value()));
                }
            }
        }
        return last;
    }

    /** Waits until a field of the report has all these words, and returns it. */
    String awaitText(String field, String... words) throws Exception {
        Predicate<Report> says =
                report -> Stream.of(words).allMatch(report.json().path(field).toString()::contains);
        return await("says " + List.of(words), says).json().get(field).toString();
    }

    /** Waits until the backup has all that was written up to now. */
    BackupPods awaitSaved() throws Exception {
        Instant now = Instant.now();
        await(
                "is complete",
                it -> it.time("completeUntil").isAfter(now) && it.problems().isEmpty());
        return this;
    }

    Report awaitPhase(String phase) throws Exception {
        return await("is " + phase, report -> report.phase().equals(phase));
    }

    /** Waits until the restore has succeeded, and expects that it misses nothing. */
    BackupPods awaitRestored() throws Exception {
        Report report = awaitPhase("Succeeded");
        expectEqual("the gaps", "[]", report.json().path("gaps").toString());
        return this;
    }
}
