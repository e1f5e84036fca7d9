package harness;

import java.util.List;

/** The software of a broker. */
public enum Release {
    CURRENT("kafka"),
    /** The current one with the JVM's defaults, for measurements. */
    OPTIMISED("kafka"),
    V2_8("2.8"),
    V3_9("3.9");

    /** Options of a JVM that starts soon and needs little. */
    static final List<String> FRUGAL = List.of(
            "-Xms128m",
            "-Xmx768m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:-BytecodeVerificationRemote");

    private final String folder;

    Release(String folder) {
        this.folder = folder;
    }

    boolean needsZooKeeper() {
        return this == V2_8 || this == V3_9;
    }

    /** Current brokers run with this program's jars, which include {@link TokenCheck}. */
    String classPath(Options options) {
        return needsZooKeeper() ? options.libraries.resolve(folder) + "/*" : System.getProperty("java.class.path");
    }

    List<String> jvmOptions() {
        return this == OPTIMISED ? List.of("-Xms2g", "-Xmx2g", "-XX:+UseG1GC") : FRUGAL;
    }
}
