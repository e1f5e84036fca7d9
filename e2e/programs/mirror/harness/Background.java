package harness;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Repeats a step in a thread of its own. */
public final class Background {
    private final FutureTask<Void> task;
    private volatile boolean isEnding;

    public Background(long pauseMillis, Wait.Step step) {
        task = new FutureTask<>(() -> {
            while (!isEnding) {
                step.run();
                Thread.sleep(pauseMillis);
            }
            return null;
        });
        new Thread(task).start();
    }

    /** Waits for the current step. Fails if a step has failed. */
    public void finish() throws ExecutionException, InterruptedException {
        isEnding = true;
        task.get();
    }
}
