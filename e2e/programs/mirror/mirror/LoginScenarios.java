package mirror;

import static harness.Scenario.shared;
import static harness.Wait.expect;

import harness.BrokerSettings;
import harness.Cluster;
import harness.Listener;
import harness.Scenario;
import harness.Scene;
import harness.TokenCheck;
import harness.TokenServer;
import harness.Wait;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;

/** The ways to reach a source. */
public final class LoginScenarios {
    public static final List<Scenario> ALL = List.of(
            shared("login: OAuth with a scope and extensions outlasts its tokens", LoginScenarios::oauth),
            shared("login: none, without TLS", LoginScenarios::none),
            shared("login: Plain, without TLS", LoginScenarios::plain),
            shared("login: ScramSha256, without TLS", LoginScenarios::scram256),
            shared("login: ScramSha512, with a password that changes", LoginScenarios::changedPassword),
            shared("login: PublicCa rejects a private CA unless ca.crt has it", LoginScenarios::publicCa));

    private static final String AUTHENTICATION = "spec.source.authentication.";

    private LoginScenarios() {}

    /** A mirror whose Secret has no certificate of its own, and no CA unless the listener has TLS. */
    private static Mirror mirror(Scene scene, Listener listener, String type) throws Exception {
        Mirror mirror = Mirror.of(scene).from(scene.east, listener).set(AUTHENTICATION + "type", type);
        Files.delete(mirror.secret.resolve("user.crt"));
        Files.delete(mirror.secret.resolve("user.key"));
        if (listener != Listener.LOGIN) {
            Files.delete(mirror.secret.resolve("ca.crt"));
            mirror.set("spec.source.tls", "Disabled");
        }
        return mirror;
    }

    private static void store(Mirror mirror, String password) throws Exception {
        Files.writeString(mirror.secret.resolve("username"), mirror.user);
        Files.writeString(mirror.secret.resolve("password"), password);
    }

    private static void register(Mirror mirror, ScramMechanism mechanism) throws Exception {
        var user = new UserScramCredentialUpsertion(
                mirror.user, new ScramCredentialInfo(mechanism, 4096), BrokerSettings.PASSWORD);
        mirror.source.admin.alterUserScramCredentials(List.of(user)).all().get();
    }

    /** Without a login the mirror is a super user. On east it would see the reports of other scenarios. */
    private static void none(Scene scene) throws Exception {
        Cluster source = scene.world.forgetful();
        String topic = source.topics.create(scene.name("orders"), 1);
        source.records.write(topic, 10);
        Mirror mirror = mirror(scene, Listener.INTERNAL, "None").from(source, Listener.INTERNAL);
        mirror.set(AUTHENTICATION + "secretName", null).start().copies.awaitExact(topic);
    }

    private static void plain(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = mirror(scene, Listener.CLEARLOGIN, "Plain");
        mirror.user = BrokerSettings.PLAIN_USER;
        store(mirror, BrokerSettings.PASSWORD);
        mirror.start().copies.awaitExact(topic);
    }

    private static void scram256(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = mirror(scene, Listener.CLEARLOGIN, "ScramSha256");
        register(mirror, ScramMechanism.SCRAM_SHA_256);
        store(mirror, BrokerSettings.PASSWORD);
        mirror.start().copies.awaitExact(topic);
    }

    private static void changedPassword(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = mirror(scene, Listener.LOGIN, "ScramSha512");
        register(mirror, ScramMechanism.SCRAM_SHA_512);
        store(mirror, "the-former-password");
        mirror.start().status.awaitProblem();
        store(mirror, BrokerSettings.PASSWORD);
        mirror.copies.awaitExact(topic);
    }

    private static void oauth(Scene scene) throws Exception {
        String topic = scene.east.topics.create(scene.name("orders"), 3);
        Mirror mirror = mirror(scene, Listener.LOGIN, "OAuth");
        TokenServer provider = new TokenServer(scene.world, mirror.user);
        scene.atEnd(provider::stop);
        Files.writeString(mirror.secret.resolve("client-id"), mirror.user);
        Files.writeString(mirror.secret.resolve("client-secret"), BrokerSettings.PASSWORD);
        mirror.set(AUTHENTICATION + "tokenEndpoint", provider.endpoint())
                .set(AUTHENTICATION + "scope", TokenServer.SCOPE);
        mirror.set(AUTHENTICATION + "extensions", Map.of(TokenCheck.EXTENSION, TokenCheck.EXTENSION_VALUE));
        Wait.Step endLoad = scene.load(topic);
        mirror.start().status.awaitGreen();
        Wait.throughout(TokenServer.LIFETIME.multipliedBy(5).dividedBy(2), () -> {
            List<String> problems = mirror.status.last().problems();
            expect(problems.isEmpty(), "an expired token has caused " + problems);
        });
        endLoad.run();
        mirror.copies.awaitExact(topic);
        expect(provider.issued.get() > 1, "the broker has accepted an expired token");
    }

    private static void publicCa(Scene scene) throws Exception {
        String topic = scene.topic("orders", 10);
        Mirror mirror = Mirror.of(scene).set("spec.source.tls", "PublicCa");
        Files.delete(mirror.secret.resolve("ca.crt"));
        mirror.start().status.awaitProblem("certificate");
        expect(!scene.west.topics.exists(topic), "the mirror has trusted a private CA");
        Files.copy(scene.world.ca.certificate, mirror.secret.resolve("ca.crt"));
        mirror.start().copies.awaitExact(topic);
    }
}
