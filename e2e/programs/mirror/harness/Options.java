package harness;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The command line, after the name of the command. */
public final class Options {
    /** The operator's binary that is tested. */
    public Path binary;
    /** The binary of the last release. Without it, upgrades aren't tested. */
    public Path released;
    /** Has the folders `kafka`, `tools`, `2.8`, `3.9` and `mirror-maker`, each with jars. */
    public Path libraries;
    /** An empty folder for logs, certificates and the brokers' data. */
    public Path work;
    /** The program that delays packets. */
    public Path delay;

    /** The settings of MirrorMaker's workers, as the operator renders them. */
    public Path workerSettings;
    /** The servers of object storage. Without the first, the scenarios of mirrors run, and with it those of backups. */
    public Path s3;

    public Path gcs;
    public Path nodeModules;
    /** Has the backups that releases have written. */
    public Path samples;
    /** An interpreter that has confluent-kafka, and the folder with `bookings.py`. */
    public Path python;

    public Path pythonPrograms;

    public long seed = System.currentTimeMillis() % 1_000_000;
    /** Number of scenarios that run at the same time. */
    int parallel = 8;
    /** Time after which a condition counts as never met. */
    public Duration patience = Duration.ofSeconds(120);

    private final List<String> only = new ArrayList<>();
    private boolean isFull;

    public Options(List<String> arguments) {
        for (var words = arguments.iterator(); words.hasNext(); ) {
            String word = words.next();
            switch (word) {
                case "--binary" -> binary = Path.of(words.next());
                case "--released" -> released = Path.of(words.next());
                case "--libraries" -> libraries = Path.of(words.next());
                case "--work" -> work = Path.of(words.next());
                case "--delay" -> delay = Path.of(words.next());
                case "--worker-settings" -> workerSettings = Path.of(words.next());
                case "--s3" -> s3 = Path.of(words.next());
                case "--gcs" -> gcs = Path.of(words.next());
                case "--node-modules" -> nodeModules = Path.of(words.next());
                case "--samples" -> samples = Path.of(words.next());
                case "--python" -> python = Path.of(words.next());
                case "--python-programs" -> pythonPrograms = Path.of(words.next());
                case "--full" -> isFull = true;
                case "--seed" -> seed = Long.parseLong(words.next());
                case "--parallel" -> parallel = Integer.parseInt(words.next());
                case "--patience" -> patience = Duration.ofSeconds(Long.parseLong(words.next()));
                case "--only" -> only.add(words.next());
                default -> throw new IllegalArgumentException("unknown option " + word);
            }
        }
        if (binary == null || libraries == null || work == null) {
            throw new IllegalArgumentException("--binary, --libraries and --work are required");
        }
    }

    /** The size of a scenario: `usual`, or with `--full` `full`. That flag can't decide whether a scenario runs. */
    public int size(int usual, int full) {
        if (usual < 1 || full <= usual) {
            throw new IllegalArgumentException("--full may only make a scenario larger");
        }
        return isFull ? full : usual;
    }

    public boolean selects(Scenario scenario) {
        return scenario.name().startsWith("backup: ") == (s3 != null) && selects(scenario.name());
    }

    public boolean selects(String name) {
        return only.isEmpty() || only.stream().anyMatch(name::contains);
    }
}
