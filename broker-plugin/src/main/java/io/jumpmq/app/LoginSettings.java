package io.jumpmq.app;

import io.jumpmq.config.AuthBackend;
import io.jumpmq.config.LoginOptions;
import io.jumpmq.config.Settings;
import io.jumpmq.security.Backend;
import io.jumpmq.security.CertificateName;
import io.jumpmq.security.CertificateName.Alternative;
import io.jumpmq.security.CertificateName.Source;
import io.jumpmq.security.Credentials;
import io.jumpmq.security.Mechanism;
import io.jumpmq.security.Mechanisms;
import java.time.Clock;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Derives the login mechanisms and authentication backends from the settings. */
final class LoginSettings {
    private static final String NOBODY = "none";

    private LoginSettings() {}

    /** The backends of AMQP logins and of the HTTP API. */
    record Backends(List<Backend> amqp, List<Backend> http) {
        static final Backends INTERNAL = new Backends(List.of(Backend.INTERNAL), List.of(Backend.INTERNAL));
    }

    /**
     * Builds the configured backends.
     *
     * @throws IllegalArgumentException if OAuth 2 is listed and its settings are invalid
     */
    static Backends backends(Settings settings) {
        Map<AuthBackend, Backend> built = new EnumMap<>(Map.of(AuthBackend.INTERNAL, Backend.INTERNAL));
        Function<AuthBackend, Backend> build =
                listed -> built.computeIfAbsent(listed, oauth -> OAuthSettings.backend(settings, Clock.systemUTC()));
        return new Backends(
                AuthBackend.ofAmqp(settings).stream().map(build).toList(),
                AuthBackend.ofHttp(settings).stream().map(build).toList());
    }

    static Mechanisms of(Settings settings) {
        List<Mechanism> chosen = new TreeMap<>(settings.members(LoginOptions.MECHANISMS))
                .values().stream().map(Mechanism::valueOf).distinct().toList();
        String anonymous = settings.get(LoginOptions.ANONYMOUS_USER);
        return new Mechanisms(
                chosen.isEmpty() ? List.of(Mechanism.PLAIN, Mechanism.AMQPLAIN, Mechanism.ANONYMOUS) : chosen,
                certificateName(settings),
                anonymous.equals(NOBODY)
                        ? null
                        : new Credentials(anonymous, settings.get(LoginOptions.ANONYMOUS_PASSWORD)));
    }

    private static CertificateName certificateName(Settings settings) {
        Source source = switch (settings.get(LoginOptions.CERTIFICATE_NAME)) {
            case "distinguished_name" -> Source.DISTINGUISHED_NAME;
            case "common_name" -> Source.COMMON_NAME;
            default -> Source.SUBJECT_ALTERNATIVE_NAME;
        };
        String alternative = settings.get(LoginOptions.ALTERNATIVE_NAME);
        return new CertificateName(
                source,
                Alternative.valueOf(alternative.toUpperCase(Locale.ROOT)),
                settings.get(LoginOptions.ALTERNATIVE_INDEX));
    }
}
