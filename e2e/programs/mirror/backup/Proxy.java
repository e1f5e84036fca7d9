package backup;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import harness.Network;
import harness.Records;
import harness.Scene;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** An HTTP proxy in front of an S3 server. It can be a slow link, and apply a bucket policy that the server doesn't know. */
final class Proxy {
    /** Java's client and server write these themselves. */
    private static final Set<String> OWN_HEADERS = Set.of("connection", "content-length", "host", "transfer-encoding");

    /** 0 means no limit. */
    volatile int uploadBytesPerSecond;
    /** An upload without one of these is denied. */
    volatile List<String> demandedHeaders = List.of();

    /** An upload with one of these is invalid, as on a server that doesn't know them. */
    volatile List<String> unknownHeaders = List.of();

    final AtomicInteger requests = new AtomicInteger();

    private final int port = Network.freePort();
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    Proxy(Scene scene) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
        server.setExecutor(Executors.newCachedThreadPool());
        server.createContext("/", exchange -> {
            try (exchange) {
                handle(exchange);
            } catch (InterruptedException interrupted) {
                throw new IOException(interrupted);
            }
        });
        server.start();
        scene.atEnd(() -> server.stop(0));
    }

    /** The field of `storage` that names this proxy. */
    Map<String, String> field() {
        return Map.of("proxy", "http://127.0.0.1:" + port);
    }

    private void handle(HttpExchange exchange) throws IOException, InterruptedException {
        requests.incrementAndGet();
        String method = exchange.getRequestMethod();
        byte[] body = readSlowly(exchange);

        if (method.equals("PUT") && !demandedHeaders.stream().allMatch(exchange.getRequestHeaders()::containsKey)) {
            answer(exchange, 403, Records.bytes("<Error><Code>AccessDenied</Code></Error>"));
            return;
        }

        if (unknownHeaders.stream().anyMatch(exchange.getRequestHeaders()::containsKey)) {
            answer(exchange, 400, Records.bytes("<Error><Code>InvalidArgument</Code></Error>"));
            return;
        }

        var request = HttpRequest.newBuilder(exchange.getRequestURI())
                .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
        exchange.getRequestHeaders().forEach((name, values) -> {
            if (isForwarded(name)) {
                request.header(name, values.get(0));
            }
        });

        var response = client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        response.headers().map().forEach((name, values) -> {
            if (isForwarded(name) || method.equals("HEAD")) {
                exchange.getResponseHeaders().put(name, values);
            }
        });
        answer(exchange, response.statusCode(), response.body());
    }

    private static boolean isForwarded(String header) {
        return !OWN_HEADERS.contains(header.toLowerCase(Locale.ROOT));
    }

    private byte[] readSlowly(HttpExchange exchange) throws IOException, InterruptedException {
        var body = new ByteArrayOutputStream();
        for (byte[] part; (part = exchange.getRequestBody().readNBytes(1 << 15)).length > 0; ) {
            body.write(part);
            if (uploadBytesPerSecond > 0) {
                Thread.sleep(1000L * part.length / uploadBytesPerSecond);
            }
        }
        return body.toByteArray();
    }

    private static void answer(HttpExchange exchange, int status, byte[] body) throws IOException {
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        if (body.length > 0) {
            exchange.getResponseBody().write(body);
        }
    }
}
