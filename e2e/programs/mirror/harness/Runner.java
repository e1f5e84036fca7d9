package harness;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;

/** Runs the scenarios. Each gets a line of `ok`, `FAILED` or `skipped`, seconds, name and reason, with tabs between. */
public final class Runner {
    private final World world;
    private final List<Scenario> scenarios;
    private volatile boolean hasFailed;

    public Runner(World world, List<Scenario> scenarios) {
        this.world = world;
        this.scenarios = scenarios;
    }

    /** Returns whether all have passed. */
    public boolean run() throws Exception {
        if (scenarios.stream().noneMatch(scenario -> world.options.selects(scenario))) {
            return true;
        }
        world.startClusters();
        var shared = chosen(Scenario.Kind.SHARED).stream().map(scenario -> (Callable<Boolean>) () -> play(scenario));
        for (var result : Executors.newFixedThreadPool(world.options.parallel).invokeAll(shared.toList())) {
            result.get();
        }
        world.stopForgetful();
        for (Scenario scenario : chosen(Scenario.Kind.ALONE)) {
            if (!play(scenario)) {
                world.east.heal();
                world.west.heal();
            }
        }
        return !hasFailed;
    }

    private List<Scenario> chosen(Scenario.Kind kind) {
        return scenarios.stream()
                .filter(scenario -> scenario.kind() == kind && world.options.selects(scenario))
                .toList();
    }

    private boolean play(Scenario scenario) throws Exception {
        long begun = System.nanoTime();
        Scene scene = new Scene(world, scenarios.indexOf(scenario));
        try {
            scenario.body().run(scene);
            scene.expectNoPanic();
            print("ok", System.nanoTime() - begun, scenario, "", scene.notes);
            return true;
        } catch (NoRelease missing) {
            print("skipped", 0, scenario, missing.getMessage(), List.of());
            return true;
        } catch (Exception | AssertionError error) {
            hasFailed = true;
            scene.notes.add("at " + place(error));
            scene.diagnose();
            String reason = error instanceof AssertionError ? error.getMessage() : error.toString();
            print("FAILED", System.nanoTime() - begun, scenario, reason, scene.notes);
            return false;
        } finally {
            scene.close();
        }
    }

    private static List<String> place(Throwable error) {
        var own = Arrays.stream(error.getStackTrace())
                .filter(frame -> frame.getClassName().matches("Main|(harness|mirror|backup)\\..*"));
        return own.map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                .filter(place -> !place.matches("(Wait|Runner).*"))
                .toList();
    }

    private static synchronized void print(
            String result, long nanos, Scenario scenario, String reason, List<String> notes) {
        System.out.printf(
                Locale.ROOT,
                "%s\t%.1f\t%s\t%s%n",
                result,
                nanos / 1e9,
                scenario.name(),
                reason.replaceAll("\\s+", " "));
        notes.forEach(note -> System.out.println("          " + note));
    }
}
