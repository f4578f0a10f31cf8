package io.jumpmq.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An access restriction that cannot be enforced stops the start. */
class AccessRestrictionsTest {
    private static final String VERIFYING = ";ssl_options.certfile = c;ssl_options.verify = verify_peer";

    @TempDir
    Path folder;

    private Settings read(String lines) throws IOException {
        return new Settings.Builder()
                .file(Files.writeString(folder.resolve("rabbitmq.conf"), lines.replace(";", "\n")))
                .build();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "auth_backends.1 = rabbit_auth_backend_oauth2",
                "auth_backends.1 = ldap;auth_backends.2 = http",
                "auth_backends.1.authn = ldap;auth_backends.1.authz = internal",
                "auth_backends.1.authn = internal;auth_backends.1.authz = http",
                "auth_backends.1 = cache;auth_cache.cached_backend = ldap",
                "http_dispatch.auth_backends.1 = ldap",
                "management.disable_basic_auth = true",
                "prometheus.authentication.enabled = true",
                "ssl_options.crl_check = peer" + VERIFYING,
                "ssl_options.cacerts.1 = inline" + VERIFYING,
                "trust_store.directory = /allowed" + VERIFYING
            })
    void anUnsupportedSettingThatRestrictsAccessStopsTheStart(String lines) {
        assertThatThrownBy(() -> read(lines))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("conf:1: " + lines.split(" ", 2)[0]);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "auth_backends.1 = ldap;auth_backends.10 = internal",
                "auth_backends.1 = internal;auth_backends.10 = ldap",
                "auth_backends.1 = ldap;auth_backends.1 = internal",
                "auth_backends.1.authn = internal",
                "auth_backends.1 = cache;auth_cache.cached_backend = internal",
                "management.disable_basic_auth = false",
                "management.disable_basic_auth = true;management.tcp.port = none",
                "prometheus.authentication.enabled = true;prometheus.tcp.listener = none",
                "ssl_options.crl_check = false" + VERIFYING,
                "ssl_options.crl_check = peer;ssl_options.certfile = c"
            })
    void aSettingThatIsSafeToIgnoreDoesNotStopTheStart(String lines) {
        assertThatCode(() -> read(lines)).doesNotThrowAnyException();
    }

    @Test
    void requiringCertificatesWithoutVerifyingThemIsAWarning() throws IOException {
        assertThat(read("ssl_options.fail_if_no_peer_cert = true").warnings())
                .singleElement()
                .asString()
                .contains("no effect without ssl_options.verify");
    }

    @Test
    void accessRulesInAnUnreadErlangFileStopTheStart() throws IOException {
        Path classic = folder.resolve("rabbitmq.config");
        Files.writeString(classic, "[{rabbit, [{heartbeat, 5}, {loopback_users, [<<\"guest\">>]}]}].");
        assertThat(read("").warnings()).hasSize(1);
        Files.writeString(classic, """
                [{rabbit, [{auth_mechanisms, ['EXTERNAL']}, {loopback_users, [<<"guest">>, <<"admin">>]},
                           {ssl_options, [{fail_if_no_peer_cert, true}]}]}].""");
        assertThatThrownBy(() -> read(""))
                .hasMessageContainingAll("auth_mechanisms", "loopback_users", "fail_if_no_peer_cert");
    }

    @Test
    void authBackendsInAdvancedConfigAndErlangArgumentsAreCheckedToo() throws IOException {
        Path advanced = folder.resolve("advanced.config");
        Files.writeString(advanced, "% {auth_backends, [ldap]}\n[].");
        assertThat(read("").warnings()).isEmpty();
        Files.writeString(advanced, "[{rabbit, [{auth_backends, [ldap, rabbit_auth_backend_internal]}]}].");
        assertThat(read("").warnings()).singleElement().asString().contains("advanced.config: auth_backends.1");
        Files.writeString(advanced, "[{rabbit, [{auth_backends,\n [{ldap, rabbit_auth_backend_internal}]}]}].");
        assertThatThrownBy(() -> read("")).hasMessageContaining("advanced.config: auth_backends");

        Map<String, String> arguments = Map.of("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "-rabbit auth_backends [ldap]");
        assertThatThrownBy(() -> new Settings.Builder(arguments).environment().build())
                .hasMessageContaining("ERL_ARGS: auth_backends")
                .hasMessageContaining("add rabbit_auth_backend_internal to that list");
        Map<String, String> advised = Map.of(
                "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "-rabbit auth_backends [ldap,rabbit_auth_backend_internal]");
        assertThat(AuthBackend.ofAmqp(
                        new Settings.Builder(advised).environment().build()))
                .containsExactly(AuthBackend.INTERNAL);
    }
}
