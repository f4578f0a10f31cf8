package io.jumpmq.config;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The meaning of an entry of {@code auth_backends}. */
public enum AuthBackend {
    INTERNAL,
    OAUTH2,
    /** OAuth 2 is listed, but no resource server is configured for it. */
    UNCONFIGURED,
    /** A backend that JumpMQ lacks, or an entry with different backends for authentication and authorisation. */
    UNSUPPORTED;

    /** The usable backends of AMQP logins, in order. */
    public static List<AuthBackend> ofAmqp(Settings settings) {
        return usable(settings, LoginOptions.BACKENDS);
    }

    /** The usable backends of the HTTP API, in order. */
    public static List<AuthBackend> ofHttp(Settings settings) {
        List<AuthBackend> all = settings.isSet(LoginOptions.HTTP_BACKENDS)
                ? usable(settings, LoginOptions.HTTP_BACKENDS)
                : ofAmqp(settings);
        return settings.get(LoginOptions.NO_HTTP_PASSWORDS)
                ? all.stream().filter(OAUTH2::equals).toList()
                : all;
    }

    static List<AuthBackend> usable(Settings settings, Option<String> family) {
        return settings.isSet(family)
                ? listed(settings, family).values().stream()
                        .filter(backend -> backend == INTERNAL || backend == OAUTH2)
                        .distinct()
                        .toList()
                : List.of(INTERNAL);
    }

    /** The listed backends, by their number. An entry may have the parts {@code N.authn} and {@code N.authz}. */
    static Map<String, AuthBackend> listed(Settings settings, Option<String> family) {
        Map<String, AuthBackend> listed = new TreeMap<>(Settings.NUMERIC_ORDER);
        settings.members(family)
                .forEach((member, name) -> listed.merge(number(member), named(settings, name), AuthBackend::both));
        return listed;
    }

    static String number(String member) {
        return member.replaceFirst("\\.auth[nz]$", "");
    }

    private static AuthBackend both(AuthBackend one, AuthBackend other) {
        return one == other ? one : UNSUPPORTED;
    }

    private static AuthBackend named(Settings settings, String name) {
        if (!name.equals("cache") && !name.equals("rabbit_auth_backend_cache")) {
            return uncached(settings, name);
        }
        return Stream.of(LoginOptions.CACHED_BACKEND, LoginOptions.CACHED_PARTS)
                .flatMap(option -> settings.members(option).values().stream())
                .map(cached -> uncached(settings, cached))
                .reduce(AuthBackend::both)
                .orElse(INTERNAL);
    }

    private static AuthBackend uncached(Settings settings, String name) {
        return switch (name) {
            case "internal", "rabbit_auth_backend_internal" -> INTERNAL;
            case "oauth2", "oauth", "rabbit_auth_backend_oauth2" ->
                settings.isSet(OAuthOptions.ID) || settings.isSet(OAuthOptions.SERVERS) ? OAUTH2 : UNCONFIGURED;
            default -> UNSUPPORTED;
        };
    }
}
