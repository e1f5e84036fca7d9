package harness;

/** The listeners that each broker has. */
public enum Listener {
    /** For other brokers, and for this program's clients. They are super users. */
    INTERNAL("PLAINTEXT"),
    MTLS("SSL"),
    /** Like `MTLS`, over the slow link. */
    DISTANT("SSL"),
    LOGIN("SASL_SSL"),
    CLEARLOGIN("SASL_PLAINTEXT");

    final String protocol;

    Listener(String protocol) {
        this.protocol = protocol;
    }

    String host() {
        return this == DISTANT ? Network.DISTANT : "localhost";
    }
}
