package harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A private CA. */
public final class Ca {
    private static final String REQUEST =
            "openssl req -x509 -days 2 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256";
    public final Path certificate;
    private final Path key;

    public Ca(Path folder) throws IOException, InterruptedException {
        Files.createDirectories(folder);
        certificate = folder.resolve("ca.crt");
        key = folder.resolve("ca.key");
        Child.run("%s -subj /CN=ca -keyout %s -out %s".formatted(REQUEST, key, certificate));
    }

    /** Writes `stem.crt`, `stem.key`, and both as `stem.pem`. They are good for a client and for a server on this computer. */
    public Path issue(String name, Path stem) throws IOException, InterruptedException {
        Child.run(String.join(
                " ",
                REQUEST,
                "-subj /CN=%s -CA %s -CAkey %s".formatted(name, certificate, key),
                "-addext basicConstraints=critical,CA:FALSE",
                "-addext subjectAltName=DNS:localhost,IP:127.0.0.1,IP:" + Network.DISTANT,
                "-keyout %s.key -out %s.crt".formatted(stem, stem)));
        String both = Files.readString(Path.of(stem + ".key")) + Files.readString(Path.of(stem + ".crt"));
        return Files.writeString(Path.of(stem + ".pem"), both);
    }
}
