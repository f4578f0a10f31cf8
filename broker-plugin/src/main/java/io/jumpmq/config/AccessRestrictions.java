package io.jumpmq.config;

import io.jumpmq.config.ConfFile.Entry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Refuses to start with a RabbitMQ setting that restricts access and that JumpMQ cannot enforce, because ignoring it
 * would admit clients that the operator meant to keep out. Other unsupported settings only get a warning.
 */
final class AccessRestrictions {
    private static final String UNCONFIGURED = "the OAuth 2 backend needs " + OAuthOptions.ID.key();
    private static final Set<String> OFF = Set.of("false", "off", "no");

    private final Settings settings;
    private final Map<String, Entry> entries;
    private final Problems problems;

    /**
     * Creates the check.
     *
     * @param entries all keys that were given
     */
    AccessRestrictions(Settings settings, Map<String, Entry> entries, Problems problems) {
        this.settings = settings;
        this.entries = entries;
        this.problems = problems;
    }

    void check() {
        checkBackends(LoginOptions.BACKENDS);
        if (listens(Options.MANAGEMENT)) {
            checkBackends(LoginOptions.HTTP_BACKENDS);
            if (AuthBackend.ofHttp(settings).isEmpty()) {
                refuse(
                        switchedOn(LoginOptions.NO_HTTP_PASSWORDS.key()),
                        "without the OAuth 2 backend, no user could log in to the HTTP API. Remove the setting, or set "
                                + "management.tcp.port = none");
            }
        }
        checkOAuth();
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
            if (settings.isSet(tls.require()) && settings.get(tls.require()) && !tls.verifies(settings)) {
                problems.warning(tls.require().key() + " has no effect without "
                        + tls.verify().key() + " = verify_peer: clients without a certificate are accepted");
            }
            Option<Boolean> partialChain = tls.tuning().partialChain();
            if (tls.verifies(settings) && !settings.isSet(partialChain)) {
                problems.note("A client's self-signed certificate is refused even if cacertfile lists it. Set "
                        + partialChain.key() + " = true to admit it");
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
                    "inline CA certificates are not supported. Put them in a file and set "
                            + tls.authorities().key());
        }
    }

    /**
     * Checks a list of authentication backends. One that cannot be used is skipped, as long as another one can be used.
     */
    private void checkBackends(Option<String> family) {
        List<Entry> listed = given(family::matches);
        Map<String, AuthBackend> backends = AuthBackend.listed(settings, family);
        if (AuthBackend.usable(settings, family).isEmpty()) {
            refuse(
                    listed,
                    backends.containsValue(AuthBackend.UNCONFIGURED)
                            ? UNCONFIGURED + ", and issuer, jwks_uri or signing_keys"
                            : "no listed backend is supported. JumpMQ has internal and oauth2. To let its own users, such"
                                    + " as guest, log in, add " + family.key().replace("*", "N") + " = internal."
                                    + " A list in advanced.config or in Erlang arguments replaces those lines:"
                                    + " add rabbit_auth_backend_internal to that list instead");
            return;
        }
        for (Entry entry : listed) {
            AuthBackend backend = backends.get(AuthBackend.number(family.member(entry.key())));
            if (backend == AuthBackend.UNSUPPORTED) {
                problems.missed(
                        entry.where() + ": " + entry.key(), "only the internal and oauth2 backends are available");
            } else if (backend == AuthBackend.UNCONFIGURED) {
                problems.warning(entry.where() + ": " + entry.key() + " is skipped: " + UNCONFIGURED);
            }
        }
    }

    private void checkOAuth() {
        List<Entry> oauth = given(key -> key.startsWith(OAuthOptions.PREFIX));
        if (AuthBackend.ofAmqp(settings).contains(AuthBackend.OAUTH2)
                || AuthBackend.ofHttp(settings).contains(AuthBackend.OAUTH2)) {
            refuse(
                    oauth.stream()
                            .filter(entry -> entry.key().endsWith(".https.crl_check") && !OFF.contains(entry.value()))
                            .toList(),
                    "certificate revocation lists are not supported. Remove the setting to start without that check");
            problems.note("A token's scope claim grants nothing if it is a map, nor does a claim with dots in its name,"
                    + " unless " + OAuthOptions.SCOPE_CLAIMS.key() + " lists it: as scope, or like realm\\.roles");
        } else if (!oauth.isEmpty()) {
            problems.warning("The auth_oauth2 settings have no effect unless auth_backends lists oauth2, and "
                    + OAuthOptions.ID.key() + " is set");
        }
    }

    private List<Entry> switchedOn(String key) {
        return given(key::equals).stream()
                .filter(entry -> !OFF.contains(entry.value()))
                .toList();
    }

    private List<Entry> given(Predicate<String> key) {
        return entries.values().stream().filter(entry -> key.test(entry.key())).toList();
    }

    private void refuse(List<Entry> refused, String why) {
        if (!refused.isEmpty()) {
            problems.error(refused.stream()
                            .map(entry -> entry.where() + ": " + entry.key())
                            .collect(Collectors.joining(", "))
                    + ": " + why);
        }
    }
}
