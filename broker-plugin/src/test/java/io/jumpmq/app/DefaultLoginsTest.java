package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.jumpmq.app.cluster.Resolver;
import io.jumpmq.config.Settings;
import io.jumpmq.management.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No default lets a client on another machine log in with the well-known password guest. */
@Tag("slow")
class DefaultLoginsTest {
    private static final Path IMAGE = Path.of("src/dist/image/root");

    @TempDir
    private Path folder;

    private JumpMq start(String... lines) {
        List<String> all = new ArrayList<>(List.of(
                "management.tcp.port = 0", "jumpmq.threads = 1", "jumpmq.data_dir = " + folder.resolve("data")));
        all.addAll(List.of(lines));
        return ServerCommand.builder(
                        ConfiguredBroker.settings(all.toArray(String[]::new)), "127.0.0.1", Map.of(), Resolver.SYSTEM)
                .start();
    }

    @Test
    void onlyANodeThatCreatesTheDefaultUserRequiresItsPassword() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start("default_user = admin").close())
                .withMessageContaining("set default_pass");

        start("default_user = admin", "default_pass = secret").close();
        try (JumpMq node = start("default_user = admin")) {
            Api.of(node).as("admin", "secret").get("whoami").expect(200);
        }
    }

    @Test
    void definitionsWithUsersNeedNoDefaultPassword() throws IOException {
        Path file = Files.writeString(folder.resolve("users.json"), """
                {"users": [{"name": "ada", "password": "secret", "tags": "administrator"}]}""");
        try (JumpMq node = start("default_user = admin", "load_definitions = " + file)) {
            Api.of(node).as("ada", "secret").get("users/admin").expect(404);
        }
    }

    @Test
    void aLocalProxyDoesNotMakeItsClientsLocal() {
        try (JumpMq node = start()) {
            Api guest = Api.of(node);
            guest.put("users/ada", "{\"password\":\"secret\",\"tags\":\"management\"}")
                    .expect(201);
            Map.of("X-Forwarded-For", "192.0.2.1", "X-Real-IP", "192.0.2.1", "Forwarded", "for=192.0.2.1")
                    .forEach((header, value) -> {
                        guest.send("GET", "whoami", new byte[0], header, value).expect(401);
                        guest.as("ada", "secret")
                                .send("GET", "whoami", new byte[0], header, value)
                                .expect(200);
                    });
        }
    }

    @Test
    void anEmbeddedBrokerListensOnLoopback() {
        try (JumpMq broker = JumpMq.builder().port(0).threads(1).start()) {
            assertThat(broker.listeners())
                    .singleElement()
                    .matches(listener -> listener.address().getAddress().isLoopbackAddress());
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            LANG=C                                            | heartbeat = 1                 | true
            LANG=C                                            | loopback_users.guest = false  | false
            RABBITMQ_DEFAULT_PASS=guest                       | heartbeat = 1                 | false
            RABBITMQ_DEFAULT_PASS=guest                       | '# loopback_users.guest = x'  | false
            RABBITMQ_DEFAULT_PASS=guest                       | loopback_users.guest = true   | true
            RABBITMQ_DEFAULT_PASS=x RABBITMQ_DEFAULT_USER=app | heartbeat = 1                 | true
            """)
    void inTheImageGuestIsLocalUntilItIsGivenAPassword(String variables, String line, boolean isLocal)
            throws Exception {
        Path etc = Files.createDirectories(folder.resolve("etc/conf.d")).getParent();
        Files.copy(IMAGE.resolve("etc/rabbitmq/conf.d/10-defaults.conf"), etc.resolve("conf.d/10-defaults.conf"));
        Files.writeString(etc.resolve("rabbitmq.conf"), line + "\n");

        Settings settings =
                ProcessOptions.sources(null, environmentOfImage(etc, variables)).build();

        assertThat(ServerCommand.loopbackUsers(settings).contains("guest")).isEqualTo(isLocal);
    }

    /** The variables that the image's launcher passes to the server, with {@code etc} in place of /etc/rabbitmq. */
    private static Map<String, String> environmentOfImage(Path etc, String variables) throws Exception {
        Path launcher = Files.writeString(
                etc.resolveSibling("launcher"),
                Files.readString(IMAGE.resolve("usr/local/bin/jumpmq"))
                        .replace("/etc/rabbitmq", etc.toString())
                        .replace("/opt/jumpmq/bin/jumpmq", "env"));
        Process process = new ProcessBuilder(
                        "sh", "-c", "env -i PATH=\"$PATH\" " + variables + " sh \"$0\"", launcher.toString())
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).isZero();
        return output.lines()
                .map(line -> line.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    }
}
