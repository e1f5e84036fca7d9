package mirror;

import harness.Child;
import harness.Cluster;
import harness.Listener;
import harness.Network;
import harness.Options;
import harness.Topics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/** Starts Kafka's MirrorMaker 2, with exactly-once and tuned for throughput. */
final class MirrorMaker {
    private static final String[] SETTINGS = {
        "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
        "tasks.max=2",
        "dedicated.mode.enable.internal.rest=true",
        "target.exactly.once.source.support=enabled",
        "target.producer.batch.size=524288",
        "target.producer.linger.ms=10",
        "target.plugin.discovery=service_load",
        "target.offset.storage.partitions=1",
        "target.status.storage.partitions=1",
        "offset-syncs.topic.location=target",
        "emit.heartbeats.enabled=false",
        "emit.checkpoints.enabled=false",
        "sync.topic.acls.enabled=false",
        "replication.factor=1",
        "checkpoints.topic.replication.factor=1",
        "heartbeats.topic.replication.factor=1",
        "offset-syncs.topic.replication.factor=1",
        "offset.storage.replication.factor=1",
        "status.storage.replication.factor=1",
        "config.storage.replication.factor=1",
    };
    private static final String[] CONSUMER = {
        "isolation.level=read_committed", "max.poll.records=5000", "receive.buffer.bytes=-1"
    };

    /** The heap and the collector of `connect-mirror-maker.sh`. */
    static final List<String> JVM = List.of("-Xms256m", "-Xmx2g", "-XX:+UseG1GC");

    private MirrorMaker() {}

    /** The topic's name is also the alias of the source, so that nothing of an earlier run is found. */
    static Child start(Cluster source, Listener listener, Cluster target, String topic, String compression)
            throws Exception {
        Properties all = new Properties();
        all.putAll(Topics.parse(SETTINGS));
        all.putAll(Topics.parse(
                "clusters=" + topic + ",target", topic + "->target.enabled=true", topic + "->target.topics=" + topic));
        all.put("listeners", "http://localhost:" + Network.freePort());
        // It decompresses records, and doesn't know how they were compressed.
        all.put("target.producer.compression.type", compression);
        Topics.parse(CONSUMER).forEach((name, value) -> all.put(topic + ".consumer." + name, value));
        source.tlsClient(listener).forEach((name, value) -> all.put(topic + "." + name, value));
        target.tlsClient(Listener.MTLS).forEach((name, value) -> all.put("target." + name, value));
        return launch(source.world.options, all, "mirror-maker-" + topic);
    }

    private static Child launch(Options options, Properties settings, String name) throws IOException {
        Path file = options.work.resolve(name + ".properties");
        try (var writer = Files.newBufferedWriter(file)) {
            settings.store(writer, null);
        }
        List<String> arguments = new ArrayList<>(JVM);
        arguments.addAll(
                List.of("org.apache.kafka.connect.mirror.MirrorMaker", file.toString(), "--clusters", "target"));
        return Child.java(
                options.libraries.resolve("mirror-maker") + "/*", arguments, options.work.resolve(name + ".log"));
    }
}
