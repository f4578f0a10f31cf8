package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.http.LocalLogin;
import io.jumpmq.cli.http.LocalLoginFiles;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the local login. A node writes a secret and a local port to a file, with which commands on the same machine can
 * run health checks and shutdown steps without credentials. The node here has an HTTP path prefix, and no user guest.
 */
@SuppressWarnings("AddressSelection") // The login file is named after this address.
class LocalAccessTest {
    private static final LocalLoginFiles FILES = LocalLoginFiles.of(System.getenv());
    private static final String OPS = "Basic b3BzOm9wcw==";

    private final JumpMq broker = JumpMq.builder()
            .host("127.0.0.1")
            .port(0)
            .threads(1)
            .withoutUsers()
            .user("ops", "ops", "administrator")
            .management(0)
            .httpPaths(new HttpPaths("/mq", "/metrics"))
            .localLogin(FILES)
            .start();
    private final int port = broker.managementPort();
    private final String uri = "http://localhost:" + port;
    private final String uriOfOps = "http://ops:ops@localhost:" + port;
    private final Path file =
            FILES.files("http", new InetSocketAddress("127.0.0.1", port)).get(0);

    @AfterEach
    void stop() {
        broker.close();
        assertThat(file).doesNotExist();
    }

    private static CommandLineRun ctl(String words, String uri) {
        return CommandLineRun.of(("ctl " + words + " --uri " + uri).split(" "));
    }

    private static int status(int port, String authorization) throws IOException {
        HttpURLConnection request = (HttpURLConnection) URI.create("http://127.0.0.1:" + port + "/mq/api/whoami")
                .toURL()
                .openConnection();
        request.setRequestProperty("Authorization", authorization);
        return request.getResponseCode();
    }

    @Test
    void healthChecksAndDrainNeedNeitherCredentialsNorThePathPrefix() {
        for (String verb : List.of(
                "ping",
                "status",
                "await_startup",
                "check_running",
                "check_local_alarms",
                "check_port_connectivity",
                "await_online_quorum_plus_one",
                "drain")) {
            CommandLineRun run = ctl(verb, uri);
            assertThat(run.code()).as("%s: %s", verb, run.err()).isZero();
        }
        assertThat(broker.running().node().availability().isDrained()).isTrue();
        assertThat(ctl("revive", uri + "/mq/").code()).isZero();
    }

    @Test
    void aStoppedBrokerAnswersPingButIsNotRunning() {
        assertThat(ctl("stop_app", uriOfOps + "/mq").code()).isZero();
        assertThat(ctl("ping", uri).code()).isZero();
        assertThat(ctl("ping", uri).out())
                .startsWith("Will ping the local node with PID "
                        + ProcessHandle.current().pid());
        assertThat(ctl("check_running", uri).err()).contains("the broker is stopped");
    }

    @Test
    void otherVerbsAndCommandsWithAnExplicitUserNeedAnOrdinaryLogin() {
        assertThat(ctl("list_users", uri + "/mq").err()).contains("login refused for user 'guest'");
        assertThat(ctl("ping --username eve", uri + "/mq").err()).contains("login refused for user 'eve'");
    }

    @Test
    void aCommandForAnotherPortDoesNotUseThisNodesLocalLogin() {
        assertThat(ctl("ping", "http://localhost:" + Ports.free()).err()).contains("connection refused");
    }

    @Test
    void theLocalPortAcceptsOnlyTheSecretAndTheManagementPortRefusesIt() throws IOException {
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        List<String> lines = Files.readAllLines(file);
        int localPort = Integer.parseInt(lines.get(1));
        String secret = "Bearer " + lines.get(3);

        assertThat(status(localPort, secret)).isEqualTo(200);
        for (String wrong : List.of("", "Bearer ", secret + "0", OPS)) {
            assertThat(status(localPort, wrong)).isEqualTo(401);
        }
        assertThat(status(port, OPS)).isEqualTo(200);
        assertThat(status(port, secret)).isEqualTo(401);
    }

    @Test
    void aStaleOrMalformedLoginFileFallsBackToThePasswordLogin() throws IOException {
        new LocalLogin(ProcessHandle.current().pid(), Ports.free(), "/mq", "old").write(file);
        assertThat(ctl("ping", uri + "/mq").err()).contains("login refused");
        Files.writeString(file, "x\nx\n\nx\n");
        assertThat(ctl("ping", uri + "/mq").err()).contains("login refused");
    }

    @Test
    void aWrongApiUriIsReportedAsSuchAndNotAsAMissingObject() {
        for (CommandLineRun run : List.of(
                ctl("ping", uri + "/other"),
                ctl("list_queues", uriOfOps),
                ctl("clear_permissions ops", uriOfOps),
                ctl("add_vhost shop", uriOfOps + "/mq/other"),
                ctl("list_queues", uriOfOps + "/mq/api"))) {
            assertThat(run.err()).contains("there is no HTTP API at", "--uri", "management.path_prefix");
            assertThat(run.code()).isEqualTo(69);
        }
        assertThat(ctl("list_queues -p none", uriOfOps + "/mq").err()).contains("Virtual host 'none' does not exist");
    }
}
