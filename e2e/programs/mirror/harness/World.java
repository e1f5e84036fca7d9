package harness;

import java.nio.file.Path;
import java.util.Map;

/** What all scenarios share. */
public final class World {
    public final Options options;
    public final Ca ca;
    /** Key and certificate of all servers. */
    final Path serverKey;
    /** The usual source. Its default retention differs from that of `west`. */
    public Cluster east;
    /** The usual target. */
    public Cluster west;

    private Cluster forgetful;

    public World(Options options) throws Exception {
        this.options = options;
        ca = new Ca(options.work.resolve("ca"));
        serverKey = ca.issue("localhost", options.work.resolve("ca/server"));
    }

    void startClusters() throws Exception {
        east = new Cluster(this, "east", Release.CURRENT, 3, Map.of("log.retention.hours", "2160")).launch();
        west = new Cluster(this, "west", Release.CURRENT, 3, Map.of()).launch();
        east.awaitBrokers();
        west.awaitBrokers();
        east.createInternalTopics();
        west.createInternalTopics();
    }

    /** A third cluster, which deletes unused positions of groups after a minute. */
    public synchronized Cluster forgetful() throws Exception {
        if (forgetful == null) {
            var settings = Map.of("offsets.retention.minutes", "1", "offsets.retention.check.interval.ms", "1000");
            forgetful = new Cluster(this, "forgetful", Release.CURRENT, 1, settings)
                    .launch()
                    .awaitBrokers();
        }
        return forgetful;
    }

    synchronized void stopForgetful() throws Exception {
        if (forgetful != null) {
            forgetful.discard();
            forgetful = null;
        }
    }
}
