package harness;

import java.util.Locale;

/** Prints the results of benchmarks as lines of `name value unit`. */
public final class Figures {
    private Figures() {}

    public static void print(String name, double value, String unit) {
        System.out.printf(Locale.ROOT, "%s %.2f %s%n", name, value, unit);
    }
}
