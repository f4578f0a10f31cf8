package io.jumpmq.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The broker that {@code management/permissions.txt} describes, and the requests of that table. */
final class PermissionScene implements AutoCloseable {
    private static final String USER = "tested";
    private static final String ADMINISTRATOR = "guest";
    private static final List<String> QUEUES = List.of("q", "other", "elastic", "a", "b", "c");
    private static final Pattern EXPORT = Pattern.compile("\\{export of (\\w+)}");
    private static final Pattern REFUSAL =
            Pattern.compile("(?i)ACCESS_REFUSED|NOT_ALLOWED|not.authori[sz]ed|refused for user|needs read and write");
    private static final byte[] DEFINITIONS = """
            {"vhosts": [{"name": "v"}],
             "users": [{"name": "bob", "password": "bob", "tags": ""}],
             "permissions": [
               {"vhost": "v", "user": "guest", "configure": ".*", "write": ".*", "read": ".*"},
               {"vhost": "v", "user": "bob", "configure": ".*", "write": ".*", "read": ".*"}],
             "queues": [
               {"vhost": "v", "name": "q"}, {"vhost": "v", "name": "other"},
               {"vhost": "v", "name": "a"}, {"vhost": "v", "name": "b"}, {"vhost": "v", "name": "c"},
               {"vhost": "v", "name": "quorum", "durable": true, "arguments": {"x-queue-type": "quorum"}},
               {"vhost": "v", "name": "shared", "arguments": {"x-elastic": true, "x-tenant-word": 1}},
               {"vhost": "v", "name": "elastic", "durable": true,
                "arguments": {"x-elastic": true, "x-delayed-retry-type": "all", "x-delayed-retry-min": 600000}}],
             "exchanges": [
               {"vhost": "v", "name": "x", "type": "direct"}, {"vhost": "v", "name": "y", "type": "direct"},
               {"vhost": "v", "name": "delayed", "type": "x-delayed-message", "durable": true,
                "arguments": {"x-delayed-type": "direct"}},
               {"vhost": "v", "name": "ring", "type": "x-consistent-hash"},
               {"vhost": "v", "name": "auto", "type": "x-consistent-hash", "arguments": {"x-retire-after": 600000}}]}
            """.getBytes(UTF_8);

    /** Whether a request succeeded, and what it answered. */
    record Outcome(boolean succeeded, String text) {
        /** Whether the answer names a missing permission. A redrive says so in a successful response. */
        boolean isRefused() {
            return REFUSAL.matcher(text).find();
        }
    }

    private final Path directory;
    private final JumpMq broker;
    private final Api api;
    private final Connection connection;
    private final Channel channel;

    PermissionScene(Path directory) throws Exception {
        this.directory = directory;
        broker = JumpMq.builder()
                .host("127.0.0.1")
                .port(0)
                .management(0)
                .threads(1)
                .nodeName("jumpmq@here")
                .start();
        api = Api.of(broker);
        api.send("POST", "definitions", DEFINITIONS).expect(204);
        connection = AmqpOperations.connect(broker, ADMINISTRATOR);
        channel = connection.createChannel();
        for (String operation : List.of(
                "bind x q k",
                "publish x k",
                "bind ring a 1",
                "bind ring b 1",
                "bind auto c 1",
                "bind y elastic k",
                "publish y k",
                "unbind y elastic k")) {
            prepare("amqp " + operation);
        }
    }

    /**
     * Gives the tested user these tags and permissions.
     *
     * @param patterns for configure, write and read; none to keep the user out of the virtual host
     */
    void grant(String tags, List<String> patterns) {
        api.put("users/" + USER, "{\"password\": \"%s\", \"tags\": \"%s\"}".formatted(USER, tags));
        if (patterns.isEmpty()) {
            api.delete("permissions/v/" + USER);
        } else {
            broker.setPermissions("v", USER, patterns.get(0), patterns.get(1), patterns.get(2));
        }
    }

    /**
     * The definitions, the retirements and the number of ready messages in each queue. Epochs are left out, because the
     * permitted end of a refused shovel may join a ring and leave it again.
     */
    String state() throws IOException {
        StringBuilder state = new StringBuilder(api.get("definitions").text().replaceAll("\"epoch\":\\d+", ""));
        state.append(api.get("rings/v/ring/retirements").json().findValuesAsText("queue"));
        for (String queue : QUEUES) {
            state.append(' ').append(channel.messageCount(queue));
        }
        return state.toString();
    }

    void prepare(String request) throws Exception {
        if (request.startsWith("amqp ")) {
            AmqpOperations.run(channel, words(request).subList(1, words(request).size()));
        } else {
            Outcome outcome = send(ADMINISTRATOR, request);
            assertThat(outcome.succeeded).as("%s: %s", request, outcome.text).isTrue();
        }
    }

    Outcome attempt(String request) throws Exception {
        return send(USER, request);
    }

    private static List<String> words(String request) {
        return List.of(request.split(" ", -1));
    }

    private Outcome send(String user, String request) throws Exception {
        List<String> words = words(EXPORT.matcher(request).replaceAll("{export:$1}"));
        List<String> rest = words.stream().skip(1).map(this::expanded).toList();
        return switch (words.get(0)) {
            case "amqp" -> AmqpOperations.attempt(broker, user, rest);
            case "amqp1.0" -> AmqpOperations.attempt10(broker, user, rest);
            case "ctl", "queues", "ring" -> command(user, words.get(0), rest);
            case "shovel" -> shovel(user, rest.get(0));
            default ->
                http(
                        user,
                        words.get(0),
                        rest.get(0).replace(" ", "%20").replace(">", "%3E"),
                        rest.size() > 1 ? rest.get(1) : "");
        };
    }

    private String expanded(String word) {
        if (word.startsWith("{export:")) {
            return api.get("rings/v/" + word.substring("{export:".length(), word.length() - 1) + "/export")
                    .text();
        } else if (word.contains("{connection}")) {
            return word.replace(
                    "{connection}", api.get("connections").json().at("/0/name").asText());
        }
        return word.replace("{node}", "jumpmq@here").replace("{port}", Integer.toString(broker.port()));
    }

    private Outcome http(String user, String method, String path, String body) {
        Api.Answer answer = api.as(user, user).send(method, path, body.getBytes(UTF_8));
        return new Outcome(answer.status() < 300, answer.text());
    }

    private Outcome command(String user, String command, List<String> arguments) throws IOException {
        Path password = Files.writeString(directory.resolve("password"), user);
        List<String> line = new ArrayList<>(List.of(command));
        line.addAll(arguments);
        line.addAll(
                List.of("--uri", api.base().toString(), "--username", user, "--password-file", password.toString()));
        CommandLineRun run = CommandLineRun.withInput(
                "{\"vhosts\": [{\"name\": \"new\"}]}".getBytes(UTF_8), line.toArray(String[]::new));
        return new Outcome(run.code() == 0, run.out() + run.err());
    }

    /** Declares the local shovel s, and waits until it runs. If it is refused instead, it is deleted. */
    private Outcome shovel(String user, String keys) {
        String value = "{\"src-uri\": \"amqp:///v\", \"dest-uri\": \"amqp:///v\", " + keys.substring(1);
        Outcome declared = http(user, "PUT", "parameters/shovel/v/s", "{\"value\": " + value + "}");
        if (!declared.succeeded) {
            return declared;
        }
        Outcome started = await().pollInterval(Duration.ofMillis(5))
                .until(this::shovelStatus, status -> status.succeeded || status.isRefused());
        if (started.isRefused()) {
            api.delete("parameters/shovel/v/s").expect(204);
            // The other end may have declared this queue. It stays, and changes the state, unless the user may do that.
            api.as(user, user).delete("queues/v/new");
        }
        return started;
    }

    private Outcome shovelStatus() {
        JsonNode status = api.get("shovels/vhost/v/s").json();
        return new Outcome(status.path("state").asText().equals("running"), status.toString());
    }

    @Override
    public void close() {
        connection.abort();
        broker.close();
    }
}
