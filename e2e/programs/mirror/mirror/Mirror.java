package mirror;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import harness.Acls;
import harness.Broker;
import harness.Child;
import harness.Cluster;
import harness.Listener;
import harness.Network;
import harness.Report;
import harness.Scene;
import harness.Spec;
import harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/** The process of a mirror, with what the operator and the kubelet do for it. */
final class Mirror implements Scene.Subject {
    static final String PREFIX = "__productionkafka-mirror-";
    private static final int LOG_LINES = 12;
    private static final AtomicInteger NEXT_GROUP = new AtomicInteger(50_000);

    final String name;
    final Cluster target;
    final Spec spec = new Spec();
    final Status status;
    final Copies copies = new Copies(this);
    /** Has the keys of the source's Secret as files. */
    final Path secret;

    final Path log;
    final Path folder;
    /** Null unless MirrorMaker copies. */
    Workers workers;

    Cluster source;
    Path binary;
    /** Its user on the source. */
    String user;
    /** The topics that it may read there, if they aren't those of the spec. */
    List<String> readable;

    private final String scenario;
    /** The firewall tells mirrors apart by their Unix groups. */
    private final int unixGroup = NEXT_GROUP.incrementAndGet();

    private final Set<List<Object>> granted = new HashSet<>();
    private final List<Child> processes = new ArrayList<>();
    private boolean omitsGroups;
    private Child process;
    private volatile Instant started = Instant.MAX;

    Mirror(String scenario, String name, Cluster source, Cluster target) throws Exception {
        this.scenario = scenario;
        this.name = name;
        this.target = target;
        binary = target.world.options.binary;
        user = name;
        folder = target.world.options.work.resolve(name);
        secret = folder.resolve("source");
        log = folder.resolve("mirror.log");
        issue(folder.resolve("tls"), "tls");
        issue(secret, "user");
        spec.set("name", name).set("revision.uid", name).set("bootstrap", target.addresses(Listener.MTLS));
        spec.set("spec.cluster", target.name);
        spec.set("spec.source.authentication.type", "Mtls").set("spec.source.authentication.secretName", "source");
        from(source, Listener.MTLS);
        status = new Status(this);
    }

    /** A mirror from east to west for all topics and groups of the scenario. It doesn't run yet. */
    static Mirror of(Scene scene) throws Exception {
        return of(scene, "west", scene.east, scene.west);
    }

    static Mirror of(Scene scene, String end, Cluster source, Cluster target) throws Exception {
        Mirror mirror = new Mirror(scene.id, scene.name(end), source, target);
        mirror.topics(scene.name("*")).groups(scene.name("*"));
        String retention = target.overrides.get("offsets.retention.minutes");
        if (retention != null) {
            mirror.set("offsetsRetentionMinutes", Integer.parseInt(retention));
        }
        scene.watch(mirror);
        return mirror;
    }

    private void issue(Path to, String stem) throws Exception {
        Files.createDirectories(to);
        Files.copy(target.world.ca.certificate, to.resolve("ca.crt"));
        target.world.ca.issue(name, to.resolve(stem));
    }

    Mirror from(Cluster cluster, Listener listener) {
        source = cluster;
        return set("spec.source.bootstrapServers", cluster.addresses(listener));
    }

    Mirror set(String path, Object value) {
        spec.set(path, value);
        return this;
    }

    Mirror topics(String... names) {
        spec.topics = List.of(names);
        return this;
    }

    Mirror groups(String... names) {
        spec.groups = List.of(names);
        return this;
    }

    /** Omits `spec.groups`. Its user on the source gets no ACL for groups. */
    Mirror withoutGroups() throws Exception {
        omitsGroups = true;
        grant(target, Permissions.forAllGroups(name, AclOperation.READ));
        return groups();
    }

    /** Does what `mirror permissions` prints for a mirror without `spec.groups`. */
    Mirror describingAllGroups() throws Exception {
        grant(source, Permissions.forAllGroups(user, AclOperation.DESCRIBE));
        return this;
    }

    /** Lets MirrorMaker copy on two workers, from the next start on. */
    Mirror withMirrorMaker() throws Exception {
        return withMirrorMaker(2, Listener.MTLS, List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    }

    Mirror withMirrorMaker(int count, Listener listener, List<String> jvm) throws Exception {
        grant(target, Permissions.onTarget(name, spec));
        workers = workers == null ? new Workers(this, count, jvm) : workers;
        workers.start();
        return set("mirrorMaker", workers.settings(listener));
    }

    Mirror role(String role) {
        return set("spec.role", role);
    }

    /** Starts a process with the current settings. One that runs is stopped first. */
    synchronized Mirror start() throws Exception {
        stop();
        grant(source, Permissions.onSource(user, readable == null ? spec.topics : readable, spec.groups));
        grant(source, Permissions.hidingOtherScenarios(user, scenario));
        grant(target, Permissions.onTarget(name, spec));
        Files.writeString(folder.resolve("settings.json"), settings());
        launch();
        return this;
    }

    private String settings() throws IOException {
        JsonNode settings = new ObjectMapper().readTree(spec.render());
        if (omitsGroups) {
            ((ObjectNode) settings.path("spec")).remove("groups");
        }
        return settings.toPrettyString();
    }

    /** Closes these topics of the source, as the manual says for a move from another Kafka. */
    Mirror closeSource(String... topics) throws Exception {
        for (String topic : topics) {
            source.topics.set(topic, "max.message.bytes=0");
        }
        return this;
    }

    private void grant(Cluster cluster, List<AclBinding> acls) throws Exception {
        if (granted.add(List.of(cluster, acls))) {
            cluster.acls.add(acls);
        }
    }

    private void launch() throws IOException {
        started = Instant.now();
        note("starting " + binary);
        List<String> command = new ArrayList<>(List.of("setpriv", "--clear-groups", "--regid=" + unixGroup));
        command.addAll(List.of(
                binary.toString(),
                "mirror-copy",
                "--settings",
                folder.resolve("settings.json").toString()));
        command.addAll(List.of("--tls", folder.resolve("tls").toString(), "--source", secret.toString()));
        process = new Child(command, log);
        processes.add(process);
    }

    /** Adds a line to the mirror's log. */
    void note(String text) throws IOException {
        Files.writeString(
                log, Instant.now() + " test: " + text + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Starts the process again if it has ended by itself. */
    synchronized void keepRunning() throws IOException {
        if (process != null && !process.isAlive()) {
            note("the process has ended");
            launch();
        }
    }

    Instant started() {
        return started;
    }

    synchronized Child process() {
        return process;
    }

    /** Leaves the process alone from now on, like a pod on a lost Kubernetes node. */
    synchronized Child abandon() {
        Child abandoned = process;
        process = null;
        return abandoned;
    }

    synchronized void stop() throws InterruptedException {
        if (process != null) {
            abandon().stop();
        }
    }

    synchronized void kill() throws InterruptedException {
        process = null;
        for (Child child : processes) {
            child.kill();
        }
    }

    /** Accepts what the status reports now. */
    void acknowledge() throws Exception {
        set("spec.acknowledge", Instant.now().toString()).start();
    }

    /** Drops its packets to these brokers of the source. Returns the step that ends this. */
    Wait.Step cutOff(List<Broker> brokers) throws Exception {
        return Network.drop(
                unixGroup,
                brokers.stream().map(broker -> broker.port(Listener.MTLS)).toList());
    }

    Wait.Step denyOnSource(ResourceType type, String resource, AclOperation operation) throws Exception {
        return source.acls.add(List.of(Acls.denying(user, type, resource, operation)));
    }

    Wait.Step denyOnTarget(String topic, AclOperation operation) throws Exception {
        return target.acls.add(List.of(Acls.denying(name, ResourceType.TOPIC, topic, operation)));
    }

    /** Creates a copy as a `KafkaTopic` does: the mirror may not change its settings. */
    Wait.Step manageCopy(String topic, String... settings) throws Exception {
        target.topics.create(topic, 1, settings);
        target.topics.set(topic, "retention.ms=" + source.topics.setting(topic, "retention.ms"));
        return denyOnTarget(topic, AclOperation.ALTER_CONFIGS);
    }

    @Override
    public void expectNoPanic() throws Exception {
        Wait.expect(!Files.exists(log) || !Files.readString(log).contains("panicked"), name + " has panicked");
    }

    /** Adds the last report and the end of the log. */
    @Override
    public void diagnose(List<String> notes) throws Exception {
        List<Report> reports = status.history();
        notes.add("last report of " + name + ": "
                + (reports.isEmpty() ? "none" : reports.get(reports.size() - 1).json()));
        List<String> lines = Files.exists(log) ? Files.readAllLines(log) : List.of();
        notes.add("end of " + log + ":");
        lines.stream().skip(Math.max(0, lines.size() - LOG_LINES)).forEach(line -> notes.add("  " + line));
    }

    @Override
    public void close() throws Exception {
        kill();
        status.close();
        if (workers != null) {
            workers.kill();
        }
    }
}
