package harness;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.KafkaException;

/** Expectations, and waiting until they are met. */
public final class Wait {
    public static Duration patience;
    private static final long FIRST_PAUSE_MILLIS = 100;
    private static final long LONGEST_PAUSE_MILLIS = 1000;

    /** Work that may fail. */
    public interface Step {
        void run() throws Exception;
    }

    private Wait() {}

    public static void expect(boolean condition, String otherwise) {
        if (!condition) {
            throw new AssertionError(otherwise);
        }
    }

    public static void expectEqual(String what, Object expected, Object found) {
        expect(Objects.equals(expected, found), what + " is " + found + ", expected " + expected);
    }

    /** Repeats a check until it passes. */
    public static void until(String what, Step check) throws Exception {
        until(what, patience, check);
    }

    public static void until(String what, Duration limit, Step check) throws Exception {
        value(what, limit, () -> {
            check.run();
            return null;
        });
    }

    /** Repeats a question until it has an answer. */
    public static <T> T value(String what, Callable<T> question) throws Exception {
        return value(what, patience, question);
    }

    private static <T> T value(String what, Duration limit, Callable<T> question) throws Exception {
        long deadline = System.nanoTime() + limit.toNanos();
        for (long pause = FIRST_PAUSE_MILLIS; ; pause = Math.min(pause * 3 / 2, LONGEST_PAUSE_MILLIS)) {
            try {
                return question.call();
            } catch (AssertionError | ExecutionException | KafkaException notYet) {
                if (System.nanoTime() > deadline) {
                    throw new AssertionError("waited in vain until " + what + ": " + notYet.getMessage(), notYet);
                }
            }
            Thread.sleep(pause);
        }
    }

    /** Repeats a check for a while, to see that something doesn't happen. */
    public static void throughout(Duration time, Step check) throws Exception {
        long deadline = System.nanoTime() + time.toNanos();
        do {
            Thread.sleep(LONGEST_PAUSE_MILLIS);
            check.run();
        } while (System.nanoTime() < deadline);
    }
}
