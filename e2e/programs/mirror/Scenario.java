package mirror;

/** A test. */
record Scenario(String name, Kind kind, Body body) {
    enum Kind {
        /** Runs beside others. */
        SHARED,
        /** Stops brokers, or needs the CPUs. */
        ALONE,
        /** Runs alone, and only with `--full`. */
        LONG
    }

    interface Body {
        void run(Scene scene) throws Exception;
    }

    static Scenario shared(String name, Body body) {
        return new Scenario(name, Kind.SHARED, body);
    }

    static Scenario alone(String name, Body body) {
        return new Scenario(name, Kind.ALONE, body);
    }
}
