import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;

/** Connects with each of the given files as it is, and prints its name with the topics or with the errors. */
public final class ListTopics {
    private ListTopics() {}

    public static void main(String[] files) throws Exception {
        for (String file : files) {
            System.out.println(file + ": " + topicsOrErrors(Path.of(file)));
        }
    }

    private static String topicsOrErrors(Path file) throws Exception {
        Properties settings = new Properties();
        try (InputStream input = Files.newInputStream(file)) {
            settings.load(input);
        }

        try (Admin admin = Admin.create(settings)) {
            return String.join(" ", admin.listTopics().names().get());
        } catch (ExecutionException error) {
            StringBuilder errors = new StringBuilder();
            for (Throwable cause = error.getCause(); cause != null; cause = cause.getCause()) {
                errors.append(cause).append("; ");
            }
            return errors.toString();
        }
    }
}
