package mirror;

import static harness.Wait.expect;

import harness.Cluster;
import harness.Match;
import harness.Scene;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Moves groups on the source, and notes what a failover would have found. The notes are judged once all records are known. */
final class Witness {
    /** A place in a partition, and one in its copy. */
    private record Note(String what, TopicPartition partition, long original, long copy) {}

    private final Scene scene;
    private final Mirror mirror;
    private final List<String> topics;
    private final Random random;
    private final Map<String, Map<TopicPartition, Long>> positions = new TreeMap<>();
    /** Ends of the committed records of the source, by a time at which it had them. */
    private final TreeMap<Instant, Map<TopicPartition, Long>> ends = new TreeMap<>();

    private final List<Note> groupNotes = new ArrayList<>();
    private final List<Note> completeNotes = new ArrayList<>();

    Witness(Scene scene, Mirror mirror, List<String> topics, Random random) {
        this.scene = scene;
        this.mirror = mirror;
        this.topics = topics;
        this.random = random;
        List.of("a", "b", "c", "d").forEach(end -> positions.put(scene.name("group-" + end), new HashMap<>()));
    }

    void observe() throws Exception {
        try {
            mirror.keepRunning();
            Map<TopicPartition, Long> now = ends(scene.east, IsolationLevel.READ_COMMITTED);
            ends.put(Instant.now(), now);
            noteGroups();
            moveGroups(now);
            noteCompleteness();
        } catch (ExecutionException | KafkaException | AssertionError duringFault) {
            mirror.note("an observation was left out: " + duringFault.getMessage());
        }
    }

    private Map<TopicPartition, Long> ends(Cluster cluster, IsolationLevel isolation) throws Exception {
        Map<TopicPartition, Long> all = new HashMap<>();
        for (String topic : topics) {
            all.putAll(cluster.topics.ends(topic, isolation));
        }
        return all;
    }

    /** The first group keeps up, and each further one is slower. They only move forward. */
    private void moveGroups(Map<TopicPartition, Long> now) throws Exception {
        double pace = 2;
        for (var group : positions.entrySet()) {
            for (var end : now.entrySet()) {
                long position = group.getValue().getOrDefault(end.getKey(), 0L);
                double part = Math.min(1, random.nextDouble() * pace);
                group.getValue().put(end.getKey(), position + (long) (Math.max(0, end.getValue() - position) * part));
            }
            scene.east.groups.commit(group.getKey(), group.getValue());
            pace /= 6;
        }
    }

    /** Puts a group anywhere, also backwards. Nothing may be observed afterwards. */
    void scatterOneGroup() throws Exception {
        Map<TopicPartition, Long> anywhere = ends(scene.east, IsolationLevel.READ_COMMITTED);
        anywhere.replaceAll((partition, end) -> random.nextLong(end + 1));
        scene.east.groups.commit(scene.name("group-a"), anywhere);
    }

    private void noteGroups() throws Exception {
        for (var group : positions.entrySet()) {
            scene.west
                    .groups
                    .positions(group.getKey())
                    .forEach((partition, here) -> groupNotes.add(
                            new Note(group.getKey(), partition, group.getValue().getOrDefault(partition, 0L), here)));
        }
    }

    private void noteCompleteness() throws Exception {
        Instant claim = mirror.status.last().time("completeUntil");
        var before = ends.lowerEntry(claim);
        if (before != null) {
            Map<TopicPartition, Long> here = ends(scene.west, IsolationLevel.READ_UNCOMMITTED);
            before.getValue()
                    .forEach((partition, end) -> completeNotes.add(
                            new Note("completeUntil " + claim, partition, end, here.getOrDefault(partition, 0L))));
        }
    }

    /** Expects that no group would ever have skipped a record, and that `completeUntil` was always true. */
    void judgeNotes(Map<TopicPartition, Match> matches) {
        expect(
                !groupNotes.isEmpty() && !completeNotes.isEmpty(),
                "no group has followed, or completeUntil was never set");
        for (Note note : groupNotes) {
            int lead = matches.get(note.partition).lead(note.original, note.copy);
            expect(lead <= 0, "a group would have skipped " + lead + " records: " + note);
        }
        for (Note note : completeNotes) {
            int lead = matches.get(note.partition).lead(note.original, note.copy);
            expect(lead >= 0, -lead + " records were missing: " + note);
        }
        scene.notes.add(groupNotes.size() + " positions of groups and " + completeNotes.size()
                + " claims of completeness were right");
    }

    /** Expects that all groups continue with the same record on both clusters. */
    void expectExactGroups(Map<TopicPartition, Match> matches) throws Exception {
        for (String group : positions.keySet()) {
            Map<TopicPartition, Long> here = scene.west.groups.positions(group);
            scene.east.groups.positions(group).forEach((partition, position) -> {
                expect(here.containsKey(partition), group + " has no position in the copy of " + partition);
                int lead = matches.get(partition).lead(position, here.get(partition));
                expect(
                        lead == 0,
                        "%s %s %d records of %s"
                                .formatted(group, lead > 0 ? "skips" : "repeats", Math.abs(lead), partition));
            });
        }
    }
}
