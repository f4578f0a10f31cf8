package io.jumpmq.config;

import io.jumpmq.config.ConfFile.Entry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * RabbitMQ's settings that restrict access and that JumpMQ cannot enforce. Other unsupported settings get a warning; ignoring one of
 * these would admit clients that the operator meant to keep out, so it stops the start.
 */
final class AccessRestrictions {
    private static final Set<String> INTERNAL = Set.of("internal", "rabbit_auth_backend_internal");
    private static final Set<String> CACHE = Set.of("cache", "rabbit_auth_backend_cache");
    private static final Set<String> OFF = Set.of("false", "off", "no");

    private final Settings settings;
    private final Map<String, Entry> unsupported;
    private final Problems problems;

    /**
     * A check.
     *
     * @param unsupported the keys of RabbitMQ's that were given and set nothing here
     */
    AccessRestrictions(Settings settings, Map<String, Entry> unsupported, Problems problems) {
        this.settings = settings;
        this.unsupported = unsupported;
        this.problems = problems;
    }

    void check() {
        requireInternalBackend("auth_backends.");
        if (listens(Options.MANAGEMENT)) {
            requireInternalBackend("http_dispatch.auth_backends.");
            refuse(
                    switchedOn("management.disable_basic_auth"),
                    "the HTTP API supports only basic authentication, which this setting disables. Remove it, or set "
                            + "management.tcp.port = none");
        }
        if (listens(Options.PROMETHEUS)) {
            refuse(
                    switchedOn("prometheus.authentication.enabled"),
                    "metrics would be served without a login. Remove it and restrict prometheus.tcp.ip, or set"
                            + " prometheus.tcp.port = none");
        }
        if (settings.isSet(Options.TLS_OPTIONS.certificates())) {
            checkCertificates("ssl_options.", Options.TLS_OPTIONS);
            refuse(
                    given(key -> key.startsWith("trust_store.")),
                    "the trust store is not supported, so client certificates would not be checked against it. Remove it,"
                            + " and use ssl_options.cacertfile with verify_peer");
        }
        checkCertificates("management.listener.ssl_opts.", Options.MANAGEMENT.tls());
        for (TlsOptions tls : List.of(Options.TLS_OPTIONS, Options.MANAGEMENT.tls(), Options.PROMETHEUS.tls())) {
            if (settings.get(tls.require()) && !tls.verifies(settings)) {
                problems.warning(tls.require().key() + " has no effect without "
                        + tls.verify().key() + " = verify_peer: clients without a certificate are accepted");
            }
        }
    }

    private boolean listens(HttpOptions http) {
        return !settings.get(http.port()).isNone() || settings.isSet(http.tls().certificates());
    }

    private void checkCertificates(String prefix, TlsOptions tls) {
        if (!tls.verifies(settings)) {
            return;
        }
        refuse(
                switchedOn(prefix + "crl_check"),
                "certificate revocation lists are not supported, so revoked client certificates would be accepted. "
                        + "Remove the setting to start without that check");
        if (!settings.isSet(tls.authorities())) {
            refuse(
                    given(key -> key.startsWith(prefix + "cacerts.")),
                    "inline CA certificates are not supported, so every public CA would be trusted. Put them in a file "
                            + "and set " + tls.authorities().key());
        }
    }

    private void requireInternalBackend(String prefix) {
        List<Entry> backends = given(key -> key.startsWith(prefix));
        boolean usable = backends.stream()
                .map(entry -> entry.key().replaceFirst("\\.auth[nz]$", ""))
                .anyMatch(this::isInternal);
        if (!usable) {
            refuse(
                    backends,
                    "no listed backend is supported. JumpMQ has only the internal backend, whose users, such as guest, "
                            + "could log in although it is not listed. To use them, add " + prefix + "N = internal");
        }
    }

    /** Whether a backend, which may have separate parts for authentication and authorisation, is wholly the internal one. */
    private boolean isInternal(String backend) {
        return given(key -> key.equals(backend) || key.startsWith(backend + ".auth")).stream()
                .allMatch(
                        part -> INTERNAL.contains(part.value()) || (CACHE.contains(part.value()) && cachesInternal()));
    }

    private boolean cachesInternal() {
        return given(key -> key.startsWith("auth_cache.cached_backend")).stream()
                .allMatch(part -> INTERNAL.contains(part.value()));
    }

    private List<Entry> switchedOn(String key) {
        return given(key::equals).stream()
                .filter(entry -> !OFF.contains(entry.value()))
                .toList();
    }

    private List<Entry> given(Predicate<String> key) {
        return unsupported.values().stream()
                .filter(entry -> key.test(entry.key()))
                .toList();
    }

    private void refuse(List<Entry> entries, String why) {
        if (!entries.isEmpty()) {
            problems.error(entries.stream()
                            .map(entry -> entry.where() + ": " + entry.key())
                            .collect(Collectors.joining(", "))
                    + ": " + why);
        }
    }
}
