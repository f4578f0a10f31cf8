package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.JumpMqCommand;
import io.jumpmq.cli.common.Console;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code jumpmq config check}. */
class ConfigCheckTest {
    @TempDir
    Path folder;

    private CommandLineRun check(String text) throws IOException {
        String all = text + "\njumpmq.data_dir = HERE/data\nlog.dir = HERE/log\n";
        Path file = Files.writeString(folder.resolve("jumpmq.conf"), all.replace("HERE", folder.toString()));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StringWriter err = new StringWriter();
        Console console = new Console(InputStream.nullInputStream(), out, new PrintWriter(err, true), false, false);
        int code = JumpMqCommand.run(console, Main.commands(console), "config", "check", file.toString());
        return new CommandLineRun(code, out.toString(UTF_8), err.toString());
    }

    @Test
    void aValidConfigurationIsCheckedWithoutOpeningAPortOrWritingAFile() throws IOException {
        Files.writeString(
                folder.resolve("definitions.json"),
                "{\"queues\": [{\"name\": \"events\", \"vhost\": \"/\", \"type\": \"stream\"}]}");
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CommandLineRun run = check("listeners.tcp.default = 127.0.0.1:" + taken.getLocalPort()
                    + "\ncluster.secret_file = HERE/secret\nload_definitions = HERE/definitions.json\nmqtt.vhost = /");
            assertThat(run.code()).as(run.toString()).isZero();
            assertThat(run.out())
                    .contains("MQTT clients cannot connect", "warning: Not imported: queue 'events'")
                    .endsWith("is valid: 0 errors, 2 warnings\n");
        }
        assertThat(folder.toFile().list()).containsExactlyInAnyOrder("jumpmq.conf", "definitions.json");
    }

    @Test
    void aServerCertificateOutsideItsDatesGetsAWarning() throws Exception {
        for (int days : new int[] {-5, 5}) {
            TestCertificate.of(folder, "own", Instant.now().plus(Duration.ofDays(days)), 1);
            assertThat(check("management.ssl.certfile = HERE/own.crt\nmanagement.ssl.keyfile = HERE/own.key")
                            .out())
                    .contains("own.crt: peers may refuse this node", "'CN=own' is valid only from");
        }
    }

    @Test
    void anExpiredRootGetsNoWarningIfTheFileAlsoHasItsRenewalWithTheSameKey() throws Exception {
        TestCertificate.of(folder, "own", 9);
        TestCertificate old = TestCertificate.authority(folder, "root", null, -1);
        String settings = """
            management.ssl.certfile = HERE/own.crt
            management.ssl.keyfile = HERE/own.key
            management.ssl.cacertfile = HERE/cas.pem
            management.ssl.verify = verify_peer
            management.ssl.fail_if_no_peer_cert = true
            """;
        TestCertificate.bundle(folder.resolve("cas.pem"), old, old.renewed(folder.resolve("renewed.crt")));
        assertThat(check(settings).out()).endsWith("0 errors, 0 warnings\n");

        TestCertificate otherKey = TestCertificate.authority(Files.createDirectory(folder.resolve("new")), "root");
        TestCertificate.bundle(folder.resolve("cas.pem"), old, otherKey);
        assertThat(check(settings).out()).contains("'CN=root' is valid only from");
    }

    @Test
    void allProblemsAreReportedAtOnce() throws IOException {
        Files.writeString(folder.resolve("data"), "a file");
        Files.writeString(folder.resolve("definitions.json"), "{\"queues\": [{\"name\": \"q\", \"vhost\": \"none\"}]}");
        CommandLineRun run = check("""
            heartbeet = 5
            auth_backends.1 = ldap
            listeners.ssl.default = 5671
            management.tcp.port = 15692
            cluster.join = 127.0.0.1:25673
            cluster.secret_file = HERE/secret
            load_definitions = HERE/definitions.json
            """);
        assertThat(run.code()).isEqualTo(2);
        assertThat(run.out())
                .contains(
                        "conf:1: unknown setting heartbeet",
                        "conf:2: auth_backends.1",
                        "needs ssl_options.certfile",
                        "two listeners are set to port 15692",
                        folder.resolve("secret").toString(),
                        "data is not a directory",
                        "queues[0] ('q')")
                .endsWith("is not valid: 7 errors, 0 warnings\n");
    }

    @Test
    void aMissingSecretDoesNotHideTheNextClusterProblem() throws IOException {
        assertThat(check("cluster.join = 127.0.0.1:none").out()).contains("--cluster-secret-file", "must be HOST:PORT");
    }

    @Test
    void eachUnreadableFileOfADefinitionsDirectoryIsNamed() throws IOException {
        Path directory = Files.createDirectory(folder.resolve("definitions"));
        Files.writeString(directory.resolve(".gitkeep"), "");
        Files.writeString(directory.resolve("a.json"), "");
        Files.writeString(directory.resolve("b.json"), "{,}");
        assertThat(check("load_definitions = HERE/definitions").out())
                .contains("a.json: invalid definitions: the file is empty", "b.json: invalid definitions: invalid JSON")
                .contains("2 errors");
    }

    @Test
    void settingsThatWouldRefuseClientsAreReportedWithTheSettingsThatRelaxThem() throws Exception {
        TestCertificate root = TestCertificate.authority(folder, "root");
        TestCertificate.bundle(
                folder.resolve("cas.pem"),
                TestCertificate.authority(folder, "rootless", root, 9),
                TestCertificate.of(folder, "pinned", 90),
                TestCertificate.authority(folder, "expired", null, -1));
        String settings = """
            management.ssl.certfile = HERE/root.crt
            management.ssl.keyfile = HERE/root.key
            management.ssl.verify = verify_peer
            auth_backends.1 = oauth2
            auth_oauth2.resource_server_id = mq
            auth_oauth2.signing_keys.default = HERE/root.crt
            """;
        assertThat(check(settings).out())
                .contains("error: management.ssl.verify = verify_peer needs management.ssl.cacertfile");
        assertThat(check(settings + "management.ssl.cacertfile = HERE/cas.pem").out())
                .contains(
                        "Set management.ssl.fail_if_no_peer_cert = false",
                        "root CA of 'CN=rootless': add it, or set partial_chain = true",
                        "'CN=pinned' is self-signed: have a CA issue it, or set partial_chain = true",
                        "Set management.ssl.partial_chain = true",
                        "'CN=expired' is valid only from",
                        "auth_oauth2.additional_scopes_key lists it")
                .endsWith("0 errors, 4 warnings\n");
        String explicit = """
            management.ssl.cacertfile = HERE/rootless.crt
            management.ssl.partial_chain = true
            management.ssl.fail_if_no_peer_cert = false
            """;
        assertThat(check(settings + explicit).out()).endsWith("0 errors, 0 warnings\n");
    }
}
