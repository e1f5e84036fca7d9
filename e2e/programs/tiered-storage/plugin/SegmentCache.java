import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedList;
import java.util.Optional;
import javax.management.JMException;
import javax.management.ObjectName;

/** Keeps the segments that were read last as files. As in Aiven's plugin, each read renews its segment. */
public final class SegmentCache implements SegmentCacheMBean {
    private static final int MAX_SEGMENTS = 6;

    private final Path directory;
    /** The last one was read most recently. */
    private final LinkedList<String> names = new LinkedList<>();

    private long hits;

    SegmentCache(Path directory) {
        this.directory = directory;
        try {
            ManagementFactory.getPlatformMBeanServer().registerMBean(this, new ObjectName("test.plugin:type=cache"));
        } catch (JMException error) {
            throw new IllegalStateException(error);
        }
    }

    synchronized Optional<byte[]> get(String name) throws IOException {
        if (!names.remove(name)) {
            return Optional.empty();
        }

        names.addLast(name);
        hits++;
        return Optional.of(Files.readAllBytes(directory.resolve(name)));
    }

    synchronized void put(String name, byte[] segment) throws IOException {
        Files.write(directory.resolve(name), segment);
        names.remove(name);
        names.addLast(name);

        if (names.size() > MAX_SEGMENTS) {
            Files.delete(directory.resolve(names.removeFirst()));
        }
    }

    @Override
    public synchronized long getHits() {
        return hits;
    }
}
