package harness;

/** A test. */
public record Scenario(String name, Kind kind, Body body) {
    public enum Kind {
        /** Runs beside others. */
        SHARED,
        /** Stops brokers, or needs the CPUs. */
        ALONE
    }

    public interface Body {
        void run(Scene scene) throws Exception;
    }

    public static Scenario shared(String name, Body body) {
        return new Scenario(name, Kind.SHARED, body);
    }

    public static Scenario alone(String name, Body body) {
        return new Scenario(name, Kind.ALONE, body);
    }
}
