package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.cli.CommandLineRun;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code jumpmq store backup} against a running node. */
@Tag("slow")
class StoreBackupTest {
    @TempDir
    private Path folder;

    private JumpMq start(String directory) throws Exception {
        return JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .dataDirectory(folder.resolve(directory))
                .start();
    }

    private static Connection connect(JumpMq broker) throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        return factory.newConnection();
    }

    private CommandLineRun backUp(JumpMq broker, String directory) {
        return CommandLineRun.of(
                "store",
                "backup",
                folder.resolve(directory).toString(),
                "--uri",
                "http://127.0.0.1:" + broker.managementPort());
    }

    private static void publish(Channel channel, int number) throws Exception {
        byte[] body = (number + " ".repeat(10_000)).getBytes(UTF_8);
        channel.basicPublish("", "q", MessageProperties.PERSISTENT_BASIC, body);
        channel.waitForConfirmsOrDie();
    }

    @Test
    void aCopyMadeUnderLoadStartsWithAllThatWasConfirmedBefore() throws Exception {
        try (JumpMq broker = start("data");
                Connection connection = connect(broker)) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("q", true, false, false, null);
            channel.confirmSelect();
            int next = 0;
            while (next < 150) {
                publish(channel, next++);
            }
            CompletableFuture<CommandLineRun> backup = CompletableFuture.supplyAsync(() -> backUp(broker, "copy"));
            while (!backup.isDone() && next < 2_000) {
                publish(channel, next++);
            }
            assertThat(backup.get().code()).as("%s", backup.get()).isZero();
            assertThat(backup.get().err()).contains("(100%)");
            assertThat(backUp(broker, "copy").err()).contains("is not empty");
        }
        try (JumpMq restored = start("copy");
                Connection connection = connect(restored)) {
            Channel channel = connection.createChannel();
            List<Integer> numbers = new ArrayList<>();
            for (GetResponse got = channel.basicGet("q", true); got != null; got = channel.basicGet("q", true)) {
                numbers.add(Integer.parseInt(new String(got.getBody(), UTF_8).trim()));
            }
            assertThat(numbers)
                    .hasSizeGreaterThanOrEqualTo(150)
                    .isEqualTo(IntStream.range(0, numbers.size()).boxed().toList());
        }
    }

    @Test
    void onlyAdministratorsMayReadABackupAndReadsOutsideItsFilesAreRefused() throws Exception {
        try (JumpMq broker = start("data")) {
            ask(broker, "guest", "PUT", "users/watcher", "{\"password\":\"watcher\",\"tags\":\"monitoring\"}");
            assertThat(ask(broker, "watcher", "POST", "backups", "")).startsWith("401");
            String path = "backups/"
                    + ask(broker, "guest", "POST", "backups", "").replaceAll("(?s).*\"id\":\"([^\"]+)\".*", "$1");
            assertThat(ask(broker, "guest", "GET", path + "/0/0", "")).startsWith("200");
            assertThat(ask(broker, "watcher", "GET", path + "/0/0", "")).startsWith("401");
            assertThat(ask(broker, "watcher", "DELETE", path, "")).startsWith("401");
            for (String part : List.of("/99/0", "/0/-1", "/0/99999999999", "/x/0")) {
                assertThat(ask(broker, "guest", "GET", path + part, "")).startsWith("400");
            }
            assertThat(backUp(broker, "copy").err()).contains("another backup of this node is running");
            assertThat(ask(broker, "guest", "DELETE", path, "")).startsWith("204");
            assertThat(ask(broker, "guest", "GET", path + "/0/0", "")).startsWith("404");
        }
    }

    /** Returns the status and the body. Each user's password is its name. */
    private static String ask(JumpMq broker, String user, String method, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + broker.managementPort() + "/api/" + path))
                .header(
                        "Authorization",
                        "Basic " + Base64.getEncoder().encodeToString((user + ":" + user).getBytes(UTF_8)))
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(request, HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }
}
