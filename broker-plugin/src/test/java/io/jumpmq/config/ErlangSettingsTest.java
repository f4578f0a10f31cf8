package io.jumpmq.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ErlangSettingsTest {
    private static final String VARIABLE = "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS";

    @TempDir
    Path folder;

    private static Settings arguments(String text) {
        return new Settings.Builder(Map.of(VARIABLE, text)).environment().buildLeniently();
    }

    /**
     * Writes and reads configuration files in the container image's layout: a conf.d directory and advanced.config,
     * without a main configuration file.
     */
    private Settings files(String conf, String advanced, Map<String, String> environment) throws IOException {
        Path more = Files.createDirectories(folder.resolve("conf.d"));
        Files.writeString(more.resolve("10.conf"), conf);
        Files.writeString(folder.resolve("advanced.config"), advanced);
        return new Settings.Builder(environment).file(more).environment().buildLeniently();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        +S 2:2 -rabbit consumer_timeout 86_400_000 heartbeat 16#F | consumer_timeout=86400000;heartbeat=15
        -rabbit consumer_timeout undefined load_definitions none | consumer_timeout=0
        -rabbitmq_management load_definitions "/a%b" | management.load_definitions=/a%b
        -rabbit definitions [{local_path,"/d"}] | definitions.local.path=/d
        -rabbit default_user <<"a\\x41\\"\\101"/utf8>> | default_user=aA"A
        -rabbit default_user <<"a -b">> -rabbit heartbeat 1 | default_user=a -b;heartbeat=1
        -rabbit default_user_tags [] | default_user_tags.administrator=false
        -rabbit default_permissions [<<".*">>,<<"w">>,<<>>] | default_permissions.write=w;default_permissions.read=
        -rabbit loopback_users [<<"ops">>] | loopback_users.guest=false;loopback_users.ops=true
        -rabbit tcp_listeners [{{127,0,0,1},1},{"::1",2}] | listeners.tcp.default=127.0.0.1:1;listeners.tcp.1=[::1]:2
        -rabbit tcp_listeners [] ssl_listeners [5671] | listeners.tcp.default=none;listeners.ssl.default=5671
        -rabbit ssl_options [{depth,2},{versions,['tlsv1.3']}] | ssl_options.depth=2;ssl_options.versions.1=tlsv1.3
        -rabbit disk_free_limit {mem_relative,1.5} | disk_free_limit.relative=1.5
        -rabbit disk_free_limit 2147483648 | disk_free_limit.absolute=2GiB
        -rabbit vm_memory_high_watermark {absolute,"1GiB"} | vm_memory_high_watermark.absolute=1GiB
        -rabbit log [{console,[{enabled,false},{level,error}]}] | log.console=false;log.console.level=error
        -rabbit cluster_nodes {['r@a'],disc} | cluster_formation.classic_config.nodes.1=r@a
        -rabbitmq_management ssl_config [{verify,verify_peer}] | management.ssl.verify=verify_peer
        -rabbitmq_prometheus tcp_config [{ip,{0,0,0,0,0,0,0,255}}] | prometheus.tcp.ip=0:0:0:0:0:0:0:ff
        -rabbitmq_auth_backend_oauth2 scope_aliases #{<<"a">>=>["b","c"]} | auth_oauth2.scope_aliases.a=b c
        -rabbitmq_auth_backend_oauth2 key_config [{cacertfile,"c"}] | auth_oauth2.https.cacertfile=c
        -rabbitmq_auth_backend_oauth2 verify_aud false | auth_oauth2.verify_aud=false
        """)
    void anErlangParameterSetsItsEquivalentSetting(String arguments, String equivalent) {
        Settings.Builder expected = new Settings.Builder();
        for (String line : equivalent.split(";", -1)) {
            String[] keyAndValue = line.split("=", 2);
            expected.set("test", keyAndValue[0], keyAndValue[1]);
        }
        assertThat(arguments(arguments).errors()).isEmpty();
        assertThat(arguments(arguments).described()).isEqualTo(expected.build().described());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "RABBITMQ_SERVER_ERL_ARGS",
                VARIABLE,
                "RABBITMQ_SERVER_START_ARGS",
                "ERL_AFLAGS",
                "ERL_FLAGS",
                "ERL_ZFLAGS"
            })
    void eachVariableWithErlangArgumentsIsRead(String variable) {
        Settings settings = new Settings.Builder(Map.of(variable, "-rabbit heartbeat 7"))
                .environment()
                .build();
        assertThat(settings.get(Options.HEARTBEAT)).isEqualTo(7);
        assertThat(settings.notes()).singleElement().asString().startsWith(variable + " sets heartbeat");
    }

    @Test
    void everyOtherArgumentIsReportedWithoutItsValue() {
        Settings settings = arguments("+P 99 -setcookie s3cret -kernel net_ticktime 9 -proto_dist inet_tls"
                + " -rabbit log_levels [{connection,error}] frame_max 0 -rabbitmq_mqtt default_pass <<\"s3cret\">>");
        assertThat(settings.errors()).isEmpty();
        assertThat(settings.ignored()).containsExactly(VARIABLE + ": +P", VARIABLE + ": kernel.net_ticktime");
        assertThat(settings.warnings().toString())
                .contains("-setcookie", "-proto_dist", "log_levels", "frame_max", "mqtt.default_pass")
                .doesNotContain("s3cret");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "default_pass {encrypted,<<\"s3cret\">>}",
                "default_pass <<\"s3cret",
                "load_definitions /unquoted.json",
                "definitions [{import_backend,rabbit_definitions_import_https}]",
                "auth_mechanisms []",
                "auth_backends [{rabbit_auth_backend_internal,[a,b]}]",
                "ssl_options [{verify_fun,{fun a:b/3,[]}}]",
                "ssl_options [{certfile,\"c\"},{verify,verify_peer},{crl_check,peer}]"
            })
    void anUnsupportedAccessRestrictionStopsTheStart(String parameter) {
        assertThat(arguments("-rabbit " + parameter).errors())
                .singleElement()
                .asString()
                .contains(VARIABLE, parameter.split(" ", 2)[0])
                .doesNotContain("s3cret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"12#Secret", "99#Secret", "12secret", "top-5secret", "top'Secret'", "top secret"})
    void aSyntaxErrorDoesNotQuoteAPassword(String password) throws IOException {
        for (Settings settings : List.of(
                arguments("-rabbit default_pass " + password),
                files("", "[{rabbit, [{default_pass, " + password + "}]}].", Map.of()))) {
            assertThat(settings.errors()).singleElement().asString().contains("expected");
            assertThat(settings.errors() + " " + settings.warnings() + settings.ignored())
                    .doesNotContain("ecret", " -5");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-rabbit default_pass top xyzzy",
                "-rabbit default_pass top xyzzy xyzzy",
                "-rabbit default_pass top xyzzy xyzzy xyzzy xyzzy",
                "-rabbit default_pass top xyzzy Xyzzy",
                "-rabbit default_pass top -xyzzy +xyzzy",
                "-rabbit default_pass -xyzzy",
                "-rabbit default_pass 'top -xyzzy'",
                "-rabbit default_pass [xyzzy,{xyzzy,1}]",
                "-rabbit heartbeat 5 anonymous_login_pass top xyzzy xyzzy",
                "-rabbitmq_auth_backend_ldap dn_lookup_password top xyzzy xyzzy",
                "-rabbitmq_management oauth_client_secret top xyzzy xyzzy",
                "-ssl_dist_opt server_password top -xyzzy",
                "-setcookie top -xyzzy",
                "-setcookie=xyzzy",
                "-default_pass=xyzzy",
                "default_pass top -xyzzy"
            })
    void noWordOfAnUnquotedSecretIsShown(String arguments) {
        assertThat(messages(arguments(arguments))).doesNotContain("yzzy");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "default_pass xyzzy",
                "DEFAULT_PASS xyzzy",
                "default_pass: xyzzy==",
                "ssl_options.password xyzzy=1",
                "default_pass = top\nxyzzy",
                "heartbeat = 5 default_pass = xyzzy",
                "heartbeat = amqp://user:xyzzy@host",
                "shovel amqp://user:xyzzy@host",
                "auth_oauth2.jwks_uri = https://user:xyzzy@host/keys"
            })
    void noSecretInAMistypedConfFileIsShown(String conf) throws IOException {
        assertThat(messages(files(conf, "", Map.of()))).doesNotContain("yzzy");
    }

    private static String messages(Settings settings) {
        return List.of(
                        settings.errors(),
                        settings.warnings(),
                        settings.ignored(),
                        settings.notes(),
                        settings.described())
                .toString();
    }

    @Test
    void settingsAfterAPasswordApplyAndAreReportedByName() {
        Settings settings = arguments("-rabbit default_pass top heartbeat 7 channel_max no -kernel inet_backlog 1");
        assertThat(settings.described()).containsEntry("heartbeat", "7");
        assertThat(messages(settings)).contains("channel_max: not supported", "kernel.inet_backlog");
    }

    @Test
    void advancedConfigOverridesConfFilesAndArgumentsOverrideBoth() throws IOException {
        Settings settings = files(
                "auth_mechanisms.2 = PLAIN\nloopback_users = none\nheartbeat = 1",
                """
                % A comment with a " and a {.
                [{rabbit, [{auth_mechanisms, ['EXTERNAL']}, {loopback_users, [<<"guest">>]},
                           {heartbeat, 2}, {channel_max, 2}]}].""",
                Map.of(VARIABLE, "-rabbit channel_max 3"));
        assertThat(settings.list(LoginOptions.MECHANISMS)).containsExactly("EXTERNAL");
        assertThat(settings.described())
                .containsAllEntriesOf(Map.of("heartbeat", "2", "channel_max", "3", "loopback_users.guest", "true"))
                .doesNotContainKey("loopback_users");
    }

    @Test
    void aVariableOrAnErlangFlagCanNameTheAdvancedConfigFile() throws IOException {
        Path other = Files.writeString(folder.resolve("other.config"), "[{rabbit, [{heartbeat, 7}]}].");
        for (Settings settings : List.of(
                files("", "not read", Map.of("RABBITMQ_ADVANCED_CONFIG_FILE", other.toString())),
                arguments("-config " + folder.resolve("other")))) {
            assertThat(settings.errors()).isEmpty();
            assertThat(settings.get(Options.HEARTBEAT)).isEqualTo(7);
        }
    }

    @Test
    void aMalformedFileStopsTheStart() throws IOException {
        assertThat(files("", "[\n{rabbit, [}].", Map.of()).errors().toString()).contains("advanced.config: line 2");
        assertThat(files("", "[rabbit].", Map.of()).errors().toString()).contains("expected the form");
        assertThat(files("", "[".repeat(100_000), Map.of()).errors().toString()).contains("nested more than 32");
        assertThat(files("", "% Only comments.\n".repeat(20_000), Map.of()).errors())
                .isEmpty();
    }

    @Test
    void variablesSetInRabbitMqEnvConfGetAWarning() throws IOException {
        Files.writeString(folder.resolve("rabbitmq-env.conf"), "# NODENAME=a\nSERVER_START_ARGS='-rabbit heartbeat 7'");
        assertThat(files("", "", Map.of()).warnings())
                .singleElement()
                .asString()
                .contains("conf:2: SERVER_START_ARGS")
                .doesNotContain("NODENAME");
    }
}
