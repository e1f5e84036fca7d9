package harness;

/** The scenario can't run. */
public final class NoRelease extends Exception {
    private static final long serialVersionUID = 1;

    NoRelease() {
        super("the binary of the last release is missing");
    }
}
