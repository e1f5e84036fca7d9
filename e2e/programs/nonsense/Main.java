package nonsense;

import java.io.DataInputStream;
import java.io.FileReader;
import java.io.IOException;
import java.io.Reader;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

/**
 * Runs in Kafka's place, with the node's own certificate, and answers whoever comes from outside with what Kafka never says. To the
 * probes of its own pod it's a node that is well, so that it stays ready. Each answer is a line of the log.
 */
public final class Main {
    private static final int CONTROLLER = 9090;
    private static final int REPLICATION = 9091;
    private static final int METRICS = 9404;

    private Main() {}

    public static void main(String[] arguments) throws IOException {
        Properties settings = new Properties();
        try (Reader file = new FileReader(arguments[0])) {
            settings.load(file);
        }
        String certificate = settings.getProperty("listener.name.controller.ssl.keystore.location");
        Node node = new Node(Integer.parseInt(settings.getProperty("node.id")));
        ConfigDef tls = new ConfigDef();
        SslConfigs.addClientSslSupport(tls);
        try (DefaultSslEngineFactory factory = new DefaultSslEngineFactory()) {
            factory.configure(tls.parse(Map.of("ssl.keystore.type", "PEM", "ssl.keystore.location", certificate)));
            var sockets = factory.sslContext().getServerSocketFactory();
            for (int port : new int[] {CONTROLLER, REPLICATION}) {
                serve(sockets.createServerSocket(port), socket -> converse(socket, node));
            }
        }
        serve(new ServerSocket(METRICS), Nonsense::metrics);
    }

    private interface Conversation {
        void with(Socket socket) throws IOException, InterruptedException;
    }

    private static void serve(ServerSocket server, Conversation conversation) {
        new Thread(() -> {
                    while (true) {
                        try {
                            Socket socket = server.accept();
                            new Thread(() -> hold(socket, conversation)).start();
                        } catch (IOException error) {
                            System.out.println("accept: " + error);
                        }
                    }
                })
                .start();
    }

    private static void hold(Socket socket, Conversation conversation) {
        try (socket) {
            conversation.with(socket);
        } catch (IOException | InterruptedException end) {
            // Whoever asked has had enough.
        }
    }

    private static void converse(Socket socket, Node node) throws IOException, InterruptedException {
        boolean isProbe = socket.getInetAddress().isLoopbackAddress();
        DataInputStream in = new DataInputStream(socket.getInputStream());
        while (true) {
            RequestHeader request = RequestHeader.parse(ByteBuffer.wrap(in.readNBytes(in.readInt())));
            if (isProbe) {
                node.answer(request, socket.getOutputStream());
            } else if (request.apiKey() == ApiKeys.API_VERSIONS || request.apiKey() == ApiKeys.DESCRIBE_QUORUM) {
                // Without these nothing else is asked, so they are right at most times.
                Nonsense.seldom(request, node, socket.getOutputStream());
            } else {
                Nonsense.answer(request, node, socket.getOutputStream());
            }
        }
    }
}
