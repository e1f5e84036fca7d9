package harness;

import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerExtensionsValidatorCallback;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallback;

/** Runs in a broker. Accepts a token of {@link TokenServer} until it expires, and only with the right SASL extension. */
public final class TokenCheck implements AuthenticateCallbackHandler {
    public static final String EXTENSION = "logicalCluster";
    public static final String EXTENSION_VALUE = "lkc-1";

    private record Token(String value, String principalName, long lifetimeMs, Set<String> scope, Long startTimeMs)
            implements OAuthBearerToken {}

    @Override
    public void configure(Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> entries) {}

    @Override
    public void handle(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof OAuthBearerValidatorCallback token) {
                check(token);
            } else if (callback instanceof OAuthBearerExtensionsValidatorCallback extensions) {
                check(extensions);
            }
        }
    }

    private static void check(OAuthBearerValidatorCallback callback) {
        String[] parts = callback.tokenValue().split("\\.");
        long expiry = Long.parseLong(parts[1]);
        if (expiry > System.currentTimeMillis()) {
            callback.token(new Token(callback.tokenValue(), parts[0], expiry, Set.of(), null));
        } else {
            callback.error("invalid_token", null, null);
        }
    }

    private static void check(OAuthBearerExtensionsValidatorCallback callback) {
        if (EXTENSION_VALUE.equals(callback.inputExtensions().map().get(EXTENSION))) {
            callback.valid(EXTENSION);
        } else {
            callback.error(EXTENSION, "missing or wrong");
        }
    }

    @Override
    public void close() {}
}
