import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/** Lets one operation fail or hang for one partition, while a file such as {@code /tmp/fault.copy.clicks-1.hang} exists. */
final class Faults {
    private Faults() {}

    static void inject(String operation, RemoteLogSegmentMetadata segment) throws RemoteStorageException {
        String name =
                "/tmp/fault." + operation + "." + segment.topicIdPartition().topicPartition();
        if (Files.exists(Path.of(name + ".fail"))) {
            throw new RemoteStorageException("the test lets " + operation + " fail");
        }

        try {
            while (Files.exists(Path.of(name + ".hang"))) {
                Thread.sleep(1_000);
            }
        } catch (InterruptedException error) {
            throw new RemoteStorageException(error);
        }
    }
}
