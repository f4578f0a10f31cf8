package io.jumpmq.app;

import static io.jumpmq.app.ShovelSite.PARAMETER;
import static io.jumpmq.app.ShovelSite.STATUS;
import static io.jumpmq.app.ShovelSite.numbers;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.management.Api;
import io.jumpmq.security.CertificateName;
import io.jumpmq.security.Mechanism;
import io.jumpmq.security.Mechanisms;
import io.jumpmq.transport.Openssl;
import io.jumpmq.transport.Tls;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shovels between two brokers. Every test also checks that no password is logged and that no thread is left. */
class RemoteShovelTest {
    private static final String SECRET = "hunter2";
    private static final String A_TO_B = "'src-queue': 'a', 'dest-queue': 'b'";

    private final CapturedLog log = new CapturedLog("ROOT");
    private final Deque<AutoCloseable> started = new ArrayDeque<>();
    private ShovelSite here;

    @TempDir
    private Path folder;

    private static JumpMq.Builder builder() {
        return JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .threads(1)
                .user("ann", SECRET);
    }

    private JumpMq start(JumpMq.Builder builder) {
        JumpMq broker = builder.start();
        started.push(broker);
        return broker;
    }

    private ShovelSite site(JumpMq broker) throws Exception {
        ShovelSite site = new ShovelSite(broker.uri(), Api.of(broker));
        started.push(site);
        site.queue("a", Map.of());
        site.queue("b", Map.of());
        return site;
    }

    private static String uri(int port) {
        return "amqp://ann:" + SECRET + "@127.0.0.1:" + port;
    }

    @BeforeEach
    void start() throws Exception {
        here = site(start(builder()));
    }

    @AfterEach
    void stop() throws Exception {
        try (log) {
            assertThat(here.api.get(STATUS).text()).doesNotContain(SECRET);
            for (AutoCloseable part : started) {
                part.close();
            }
            assertThat(log.lines()).noneMatch(line -> line.contains(SECRET) || line.startsWith("ERROR"));
        }
        await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                .noneMatch(thread -> thread.getName().startsWith("jumpmq-shovel")));
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartOfTheOtherBrokerLosesNothing(boolean pulls) throws Exception {
        JumpMq other = start(builder().dataDirectory(folder));
        int port = other.port();
        ShovelSite there = site(other);
        (pulls ? there : here).publish("", "a", 0, 2_000);
        ShovelSite.declare(
                here.api,
                pulls ? uri(port) : "amqp://",
                pulls ? "amqp://" : uri(port),
                A_TO_B + ", 'src-prefetch-count': 5");
        here.awaitStatus("state", "running");
        other.close();
        here.awaitStatus("state", "terminated");

        there = site(start(builder().dataDirectory(folder).port(port)));
        (pulls ? there : here).publish("", "a", 2_000, 2_001);
        assertThat((pulls ? here : there).takeUpTo("b", 2_000)).containsExactlyElementsOf(numbers(0, 2_001));
        assertThat(log.lines()).anyMatch(line -> line.startsWith("WARN shovel 's' in vhost '/' has failed: "));
    }

    @Test
    void aBlockedDestinationLimitsWhatTheSourceDelivers() throws Exception {
        JumpMq other = start(builder());
        ShovelSite there = site(other);
        JumpMq third = start(builder());
        ShovelSite destination = site(third);
        for (int i = 0; i < 30; i++) {
            there.channel.basicPublish("", "a", null, new byte[1 << 20]);
        }
        limitMemory(third, "0");
        ShovelSite.declare(here.api, uri(other.port()), uri(third.port()), A_TO_B);
        here.awaitStatus("state", "blocked");
        here.awaitStatus("pending", "1");
        there.awaitReady("a", 29);

        limitMemory(third, "0.4");
        destination.awaitReady("b", 30);
        assertThat(here.awaitStatus("forwarded", "30").path("state").asText()).isEqualTo("running");
    }

    private static void limitMemory(JumpMq broker, String share) {
        String uri = "http://127.0.0.1:" + broker.managementPort();
        assertThat(CommandLineRun.of("ctl", "--uri", uri, "set_vm_memory_high_watermark", share)
                        .code())
                .isZero();
    }

    @Test
    void aShovelTriesTheNextUriWhenAServerIsSilent() throws Exception {
        JumpMq other = start(builder());
        try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            String first = uri(silent.getLocalPort()) + "?connection_timeout=200";
            ShovelSite.declare(here.api, "amqp://", first, A_TO_B);
            here.awaitStatus("state", "terminated");
            try (Socket accepted = silent.accept()) {
                assertThat(accepted.getInputStream().readAllBytes())
                        .as("the shovel closes its socket")
                        .hasSize(8);
            }

            here.api.put(PARAMETER, """
                {"value": {"src-uri": "amqp://", "src-queue": "a", "dest-uri": ["%s", "%s"]}}""".formatted(first, uri(other.port()))).expect(204);
            assertThat(here.awaitStatus("state", "running").path("dest_uri").asText())
                    .endsWith(":" + other.port());
        }
    }

    @Test
    void theStatusQuotesTheOtherBrokersRefusals() throws Exception {
        JumpMq other = start(builder());
        String uri = uri(other.port());
        ShovelSite.declare(here.api, "amqp://", uri.replace(SECRET, SECRET + "x"), A_TO_B);
        here.awaitStatus("reason", "ACCESS_REFUSED");
        ShovelSite.declare(here.api, "amqp://", uri + "/missing", A_TO_B);
        here.awaitStatus("reason", "NOT_ALLOWED");
        here.publish("", "a", 0, 1);
        ShovelSite.declare(here.api, "amqp://", uri, "'src-queue': 'a', 'dest-exchange': 'missing'");
        here.awaitStatus("reason", "no exchange 'missing'");
        here.api.delete(PARAMETER).expect(204);
        assertThat(here.take("a", 1)).containsExactly(0);
    }

    @Test
    @Tag("slow")
    void tlsVerifiesTheCertificateAndTheHostNameByDefault() throws Exception {
        Openssl openssl = new Openssl(folder);
        openssl.selfSigned("ca");
        openssl.run("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=server -keyout server.key"
                + " -out server.crt -CA ca.crt -CAkey ca.key"
                + " -addext subjectAltName=DNS:localhost,DNS:rabbit_1,DNS:*.mq.example");
        openssl.signed("client", "ca");
        openssl.run("pkcs8 -topk8 -in client.key -out encrypted.key -passout pass:" + SECRET);
        Path withKey = openssl.concatenate("client.pem", "client.crt", "encrypted.key");
        Tls tls = Tls.load(openssl.file("server.crt"), openssl.file("server.key"), openssl.file("ca.crt"), true, false);
        JumpMq other = start(builder()
                .user("CN=client", "unused")
                .mechanisms(new Mechanisms(List.of(Mechanism.PLAIN, Mechanism.EXTERNAL), CertificateName.DEFAULT, null))
                .listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), tls));
        ShovelSite there = site(other);
        String byAddress = uri(other.listeners().get(1).address().getPort()).replace("amqp:", "amqps:");
        String byName = byAddress.replace("127.0.0.1", "localhost");
        String trust = "?cacertfile=" + openssl.file("ca.crt");

        Map.of(
                        byName,
                        "TLS failed",
                        byAddress + trust,
                        "No subject alternative names",
                        byName + trust + "&server_name_indication=rabbit_2",
                        "no DNS name that matches rabbit_2",
                        byAddress + "?server_name_indication=rabbit_1",
                        "TLS failed: ",
                        byName + trust + "x",
                        "no such file")
                .forEach((uri, reason) -> {
                    ShovelSite.declare(here.api, "amqp://", uri, A_TO_B);
                    here.awaitStatus("reason", reason);
                });
        for (String uri : List.of(
                byName + trust,
                byAddress + trust + "&server_name_indication=localhost",
                byAddress + trust + "&server_name_indication=rabbit_1&depth=0&customize_hostname_check=https",
                byAddress + trust + "&server_name_indication=rabbit_2.mq.example",
                byName + trust + "&auth_mechanism=external&certfile=" + withKey + "&password=" + SECRET,
                byAddress + "?verify=verify_none",
                byName.replace(SECRET, "wrong") + trust + "&auth_mechanism=external&certfile="
                        + openssl.file("client.crt") + "&keyfile=" + openssl.file("client.key"))) {
            ShovelSite.declare(here.api, "amqp://", uri, A_TO_B + ", 'src-delete-after': 1");
            here.publish("", "a", 0, 1);
            assertThat(there.take("b", 1)).containsExactly(0);
            await().until(() -> here.api.get(PARAMETER).status() == 404);
        }
    }

    @Test
    void anOperatorTurnsOutgoingConnectionsOff() throws Exception {
        JumpMq closed = start(builder().shovelConnections(false));
        ShovelSite site = site(closed);
        ShovelSite.declare(site.api, "amqp://", uri(closed.port()), A_TO_B);
        site.awaitStatus("reason", "turned off by jumpmq.shovel.outgoing_connections");
        ShovelSite.declare(site.api, "amqp://", "amqp://", A_TO_B);
        site.awaitStatus("state", "running");
    }
}
