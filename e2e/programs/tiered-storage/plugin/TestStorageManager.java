import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** Stores each segment as two objects: its records, and its indexes with their lengths. It is only for tests. */
public final class TestStorageManager implements RemoteStorageManager {
    private Bucket bucket;
    private SegmentCache cache;

    @Override
    public void configure(Map<String, ?> config) {
        bucket = new Bucket(config);
        cache = new SegmentCache(Path.of(config.get("cache.path").toString()));
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(
            RemoteLogSegmentMetadata segment, LogSegmentData data) throws RemoteStorageException {
        Faults.inject("copy", segment);

        ByteArrayOutputStream indexes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(indexes)) {
            for (IndexType type : IndexType.values()) {
                byte[] index = index(data, type);
                out.writeInt(index.length);
                out.write(index);
            }

            bucket.put(key(segment, "log"), Files.readAllBytes(data.logSegment()));
            bucket.put(key(segment, "indexes"), indexes.toByteArray());
            return Optional.empty();
        } catch (IOException error) {
            throw new RemoteStorageException(error);
        }
    }

    private static byte[] index(LogSegmentData data, IndexType type) throws IOException {
        return switch (type) {
            case OFFSET -> Files.readAllBytes(data.offsetIndex());
            case TIMESTAMP -> Files.readAllBytes(data.timeIndex());
            case PRODUCER_SNAPSHOT -> Files.readAllBytes(data.producerSnapshotIndex());
            case TRANSACTION ->
                data.transactionIndex().isPresent()
                        ? Files.readAllBytes(data.transactionIndex().get())
                        : new byte[0];
            case LEADER_EPOCH -> {
                byte[] epochs = new byte[data.leaderEpochIndex().remaining()];
                data.leaderEpochIndex().duplicate().get(epochs);
                yield epochs;
            }
        };
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start) throws RemoteStorageException {
        return fetchLogSegment(segment, start, segment.segmentSizeInBytes() - 1);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int end)
            throws RemoteStorageException {
        Faults.inject("fetch", segment);

        try {
            return new ByteArrayInputStream(records(segment), start, end - start + 1);
        } catch (IOException error) {
            throw new RemoteStorageException(error);
        }
    }

    private byte[] records(RemoteLogSegmentMetadata segment) throws IOException, RemoteStorageException {
        String name = segment.remoteLogSegmentId().id().toString();
        Optional<byte[]> cached = cache.get(name);
        if (cached.isPresent()) {
            return cached.get();
        }

        try (InputStream object = bucket.get(key(segment, "log"), "0-")) {
            byte[] records = object.readAllBytes();
            cache.put(name, records);
            return records;
        }
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType wanted) throws RemoteStorageException {
        boolean isForNewReplica = wanted == IndexType.LEADER_EPOCH || wanted == IndexType.PRODUCER_SNAPSHOT;
        Faults.inject(isForNewReplica ? "state" : "index", segment);

        byte[] index = new byte[0];
        try (DataInputStream in = new DataInputStream(bucket.get(key(segment, "indexes"), "0-"))) {
            for (int position = 0; position <= wanted.ordinal(); position++) {
                index = in.readNBytes(in.readInt());
            }
        } catch (IOException error) {
            throw new RemoteStorageException(error);
        }

        if (wanted == IndexType.TRANSACTION && index.length == 0) {
            throw new RemoteResourceNotFoundException("the segment has no aborted transaction");
        }
        return new ByteArrayInputStream(index);
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
        Faults.inject("delete", segment);

        try {
            bucket.delete(key(segment, "log"));
            bucket.delete(key(segment, "indexes"));
        } catch (IOException error) {
            throw new RemoteStorageException(error);
        }
    }

    private static String key(RemoteLogSegmentMetadata segment, String suffix) {
        return segment.topicIdPartition().topic() + "/"
                + segment.remoteLogSegmentId().id() + "." + suffix;
    }

    @Override
    public void close() {}
}
