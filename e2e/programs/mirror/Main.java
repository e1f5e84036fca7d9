import backup.BackupBenchmark;
import backup.BackupDifferential;
import backup.BackupScenarios;
import backup.BucketScenarios;
import backup.HistoryScenarios;
import backup.RestoreScenarios;
import backup.SampleScenarios;
import backup.TransactionScenarios;
import harness.Network;
import harness.Options;
import harness.Runner;
import harness.Scenario;
import harness.Wait;
import harness.World;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import mirror.Benchmark;
import mirror.BlockedScenarios;
import mirror.Differential;
import mirror.ExpiryScenarios;
import mirror.FaultScenarios;
import mirror.GroupScenarios;
import mirror.LoginScenarios;
import mirror.MirrorMakerScenarios;
import mirror.OldSourceScenarios;
import mirror.RecordScenarios;
import mirror.RoleScenarios;
import mirror.SettingScenarios;
import mirror.SizeScenarios;
import mirror.StatusScenarios;
import mirror.UpgradeScenarios;

/**
 * Mirrors and backups on real Kafka, without Kubernetes: `test OPTIONS` runs the scenarios, `bench OPTIONS` measures. Brokers and mirrors
 * are child processes. It changes the firewall, so it needs a network namespace of its own.
 */
public final class Main {
    private Main() {}

    public static void main(String[] arguments) {
        int status = 2;
        try {
            status = run(arguments[0], new Options(List.of(arguments).subList(1, arguments.length))) ? 0 : 1;
        } catch (Exception | AssertionError error) {
            error.printStackTrace(System.out);
        } finally {
            ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
            Runtime.getRuntime().halt(status);
        }
    }

    /** Those that mostly wait come first. */
    private static List<Scenario> scenarios() {
        return Stream.of(
                        ExpiryScenarios.ALL,
                        SettingScenarios.ALL,
                        RoleScenarios.ALL,
                        StatusScenarios.ALL,
                        GroupScenarios.ALL,
                        UpgradeScenarios.ALL,
                        LoginScenarios.ALL,
                        RecordScenarios.ALL,
                        BlockedScenarios.ALL,
                        FaultScenarios.ALL,
                        OldSourceScenarios.ALL,
                        SizeScenarios.ALL,
                        MirrorMakerScenarios.ALL,
                        Differential.ALL,
                        SampleScenarios.ALL,
                        BucketScenarios.ALL,
                        BackupScenarios.ALL,
                        HistoryScenarios.ALL,
                        RestoreScenarios.ALL,
                        TransactionScenarios.ALL,
                        BackupDifferential.ALL)
                .flatMap(List::stream)
                .toList();
    }

    private static boolean run(String command, Options options) throws Exception {
        Files.createDirectories(options.work);
        System.setProperty(
                "org.slf4j.simpleLogger.logFile",
                options.work.resolve("clients.log").toString());
        System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
        Wait.patience = options.patience;
        Network.prepare();
        World world = new World(options);
        switch (command) {
            case "test" -> {
                return new Runner(world, scenarios()).run();
            }
            case "bench" -> new Benchmark(world).run();
            case "bench-backup" -> new BackupBenchmark(world).run();
            default -> throw new IllegalArgumentException("test or bench, not " + command);
        }
        return true;
    }
}
