package harness;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** An OAuth provider for one client. It insists on a scope. Its tokens are `user.expiry`, and last for seconds. */
public final class TokenServer {
    public static final String SCOPE = "api://kafka/.default read&write";
    public static final Duration LIFETIME = Duration.ofSeconds(10);
    public final AtomicInteger issued = new AtomicInteger();
    private final String user;
    private final HttpsServer server;

    public TokenServer(World world, String user) throws Exception {
        this.user = user;
        server = HttpsServer.create(new InetSocketAddress("localhost", Network.freePort()), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls(world.serverKey)));
        server.createContext("/token", this::answer);
        server.start();
    }

    private static SSLContext tls(Path pem) throws Exception {
        Path file = pem.resolveSibling("server.p12");
        Child.run(
                "openssl pkcs12 -export -in %s -out %s -passout pass:%s".formatted(pem, file, BrokerSettings.PASSWORD));
        char[] password = BrokerSettings.PASSWORD.toCharArray();
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(KeyStore.getInstance(file.toFile(), password), password);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        return context;
    }

    public String endpoint() {
        return "https://localhost:" + server.getAddress().getPort() + "/token";
    }

    private void answer(HttpExchange exchange) throws IOException {
        String form = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        var fields = Arrays.stream(form.split("&"))
                .map(field -> URLDecoder.decode(field, StandardCharsets.UTF_8))
                .toList();
        String login =
                "Basic " + Base64.getEncoder().encodeToString(Records.bytes(user + ":" + BrokerSettings.PASSWORD));
        if (!login.equals(exchange.getRequestHeaders().getFirst("Authorization"))) {
            send(exchange, 401, "{\"error\":\"invalid_client\"}");
        } else if (!fields.contains("scope=" + SCOPE)) {
            send(exchange, 400, "{\"error\":\"invalid_scope\"}");
        } else {
            issued.incrementAndGet();
            long expiry = System.currentTimeMillis() + LIFETIME.toMillis();
            send(
                    exchange,
                    200,
                    "{\"access_token\":\"%s.%d\",\"expires_in\":%d}".formatted(user, expiry, LIFETIME.toSeconds()));
        }
    }

    private static void send(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = Records.bytes(text);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    public void stop() {
        server.stop(0);
    }
}
