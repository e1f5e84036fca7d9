import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;

/** The smallest S3 client that a storage manager needs. It has no defaults, so it reaches only the given endpoint. */
final class Bucket {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final String PAYLOAD = "UNSIGNED-PAYLOAD";
    private static final String SIGNED_HEADERS = "host;x-amz-content-sha256;x-amz-date";

    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(TIMEOUT)
            .build();
    private final String url;
    private final String region;
    private final String accessKey;
    private final String secretKey;

    Bucket(Map<String, ?> config) {
        url = required(config, "endpoint") + "/" + required(config, "bucket") + "/" + required(config, "prefix") + "/";
        region = required(config, "region");
        accessKey = required(config, "access.key");
        secretKey = required(config, "secret.key");
    }

    private static String required(Map<String, ?> config, String key) {
        return Objects.requireNonNull(config.get(key), key).toString();
    }

    void put(String key, byte[] content) throws RemoteStorageException, IOException {
        send("PUT", key, HttpRequest.newBuilder().PUT(HttpRequest.BodyPublishers.ofByteArray(content)))
                .close();
    }

    InputStream get(String key, String range) throws RemoteStorageException, IOException {
        return send("GET", key, HttpRequest.newBuilder().header("Range", "bytes=" + range));
    }

    void delete(String key) throws RemoteStorageException, IOException {
        send("DELETE", key, HttpRequest.newBuilder().DELETE()).close();
    }

    private InputStream send(String method, String key, HttpRequest.Builder request)
            throws RemoteStorageException, IOException {
        URI uri = URI.create(url + key);
        String time = DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").format(ZonedDateTime.now(ZoneOffset.UTC));

        try {
            request.uri(uri)
                    .timeout(TIMEOUT)
                    .header("x-amz-content-sha256", PAYLOAD)
                    .header("x-amz-date", time)
                    .header("Authorization", authorization(method, uri, time));
            HttpResponse<InputStream> response =
                    client.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());

            if (response.statusCode() >= 300) {
                response.body().close();
                throw new RemoteStorageException(method + " " + key + " has the status " + response.statusCode());
            }
            return response.body();
        } catch (InterruptedException | GeneralSecurityException error) {
            throw new RemoteStorageException(error);
        }
    }

    /** AWS Signature Version 4. */
    private String authorization(String method, URI uri, String time) throws GeneralSecurityException {
        String headers =
                "host:" + uri.getAuthority() + "\nx-amz-content-sha256:" + PAYLOAD + "\nx-amz-date:" + time + "\n";
        String request = String.join("\n", method, uri.getRawPath(), "", headers, SIGNED_HEADERS, PAYLOAD);
        String digest =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes(request)));
        String scope = time.substring(0, 8) + "/" + region + "/s3/aws4_request";

        byte[] key = bytes("AWS4" + secretKey);
        for (String part : scope.split("/")) {
            key = hmac(key, part);
        }

        String signature =
                HexFormat.of().formatHex(hmac(key, String.join("\n", "AWS4-HMAC-SHA256", time, scope, digest)));
        return "AWS4-HMAC-SHA256 Credential=" + accessKey + "/" + scope + ", SignedHeaders=" + SIGNED_HEADERS
                + ", Signature=" + signature;
    }

    private static byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key, "HmacSHA256"));
        return mac.doFinal(bytes(text));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
