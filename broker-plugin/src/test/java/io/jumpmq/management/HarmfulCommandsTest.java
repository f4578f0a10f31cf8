package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands that destroy messages as a side effect say how many, and ask if there is a terminal. */
@Tag("slow")
class HarmfulCommandsTest {
    private static final String SHOVEL = "shovels/vhost/%2F/s";

    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private final Api api = Api.of(broker);

    @AfterEach
    void stop() {
        broker.close();
    }

    private String[] ctl(String... words) {
        return Stream.concat(Stream.of("ctl", "--uri", "http://127.0.0.1:" + broker.managementPort()), Stream.of(words))
                .toArray(String[]::new);
    }

    private void publish(int count, String exchange, String key) {
        for (int i = 0; i < count; i++) {
            api.post("exchanges/%2F/" + exchange + "/publish", """
                            {"properties": {}, "routing_key": "%s", "payload": "", "payload_encoding": "string"}""".formatted(key))
                    .expect(200);
        }
    }

    private void declare(String queue, int messages) {
        api.put("queues/%2F/" + queue, "{\"durable\": true}").expect(201);
        publish(messages, "amq.default", queue);
    }

    private long messages(String queue) {
        return api.get("queues/%2F/" + queue).json().path("messages").asLong();
    }

    @Test
    void deletingAShovelNamesItsBacklogAndAsksOnlyAtATerminal() {
        api.put("queues/%2F/full", """
                {"durable": true, "arguments": {"x-max-length": 0, "x-overflow": "reject-publish"}}""");
        api.put("parameters/shovel/%2F/s", """
                {"value": {"src-uri": "amqp://", "src-exchange": "amq.fanout", "dest-uri": "amqp://", "dest-queue": "full"}}""");
        publish(12, "amq.fanout", "");
        await().until(() -> api.get(SHOVEL).json().path("backlog").asInt() == 12);
        api.put("users/maker", "{\"password\": \"p\", \"tags\": \"policymaker\"}");
        api.as("maker", "p").get(SHOVEL + "/deletion").expect(401);
        api.put("permissions/%2F/maker", "{\"configure\": \"\", \"write\": \"\", \"read\": \"\"}");
        assertThat(api.as("maker", "p")
                        .get(SHOVEL + "/deletion")
                        .json()
                        .path("backlog")
                        .asInt())
                .isEqualTo(12);

        CommandLineRun refused = CommandLineRun.answering("n", ctl("clear_parameter", "shovel", "s"));
        assertThat(refused.code()).isOne();
        assertThat(refused.err()).contains("This deletes 12 messages", "Delete the shovel?");
        api.get(SHOVEL).expect(200);

        CommandLineRun script = CommandLineRun.of(ctl("delete_shovel", "s"));
        assertThat(script.code()).isZero();
        assertThat(script.err()).contains("This deletes 12 messages");
        api.get(SHOVEL).expect(404);
    }

    @ParameterizedTest
    @CsvSource({"purge_queue q, 3", "delete_queue q, 3", "delete_vhost /, 5"})
    void aVerbThatDeletesMessagesCountsThemAndAsksAtATerminal(String command, int lost) {
        declare("q", 3);
        declare("other", 2);

        CommandLineRun refused = CommandLineRun.answering("n", ctl(command.split(" ")));

        assertThat(refused.err()).contains("This deletes " + lost + " messages.", "[y/N]");
        assertThat(refused.code()).isOne();
        assertThat(messages("q")).isEqualTo(3);
        assertThat(CommandLineRun.answering("y", ctl(command.split(" "))).code())
                .isZero();
    }

    @Test
    void aPurgeDoesNotAskInAScriptOrWithYesOrIfNothingIsLost() {
        declare("q", 3);
        assertThat(CommandLineRun.of(ctl("purge_queue", "q")).err()).isEmpty();
        assertThat(CommandLineRun.answering("n", ctl("purge_queue", "q")).err()).isEmpty();
        publish(3, "amq.default", "q");
        assertThat(CommandLineRun.answering("n", ctl("purge_queue", "--yes", "q"))
                        .err())
                .isEmpty();
        assertThat(messages("q")).isZero();
    }

    @Test
    void closingConnectionsCountsTheMessagesOfTheQueuesThatEndWithThem() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        try (Connection first = factory.newConnection("first");
                Connection second = factory.newConnection("second")) {
            first.createChannel().queueDeclare("private", false, true, false, null);
            consumeAutoDeleteQueue(first, "alone");
            consumeAutoDeleteQueue(first, "together");
            consumeAutoDeleteQueue(second, "together");
            publish(2, "amq.default", "private");
            publish(4, "amq.default", "alone");
            publish(8, "amq.default", "together");
            declare("lasting", 1);
            String name = api.get("connections?name=first&page=1")
                    .json()
                    .at("/items/0/name")
                    .asText();

            assertThat(CommandLineRun.answering("n", ctl("close_connection", name, "why"))
                            .err())
                    .containsSubsequence("This deletes 6 messages", ": alone, private.");
            for (String[] command : List.of(ctl("close_all_connections", "why"), ctl("delete_user", "guest"))) {
                assertThat(CommandLineRun.answering("n", command).err())
                        .containsSubsequence("This deletes 14 messages", ": together, alone, private.");
            }
            assertThat(messages("private")).isEqualTo(2);

            api.put("users/other", "{\"password\": \"p\", \"tags\": \"management\"}");
            api.put("permissions/%2F/other", "{\"configure\": \"\", \"write\": \"\", \"read\": \"\"}");
            assertThat(api.as("other", "p")
                            .post("connections-preview", "{\"user\": \"guest\"}")
                            .expect(200)
                            .json()
                            .path("losses"))
                    .isEmpty();
        }
    }

    private static void consumeAutoDeleteQueue(Connection connection, String queue) throws IOException {
        Channel channel = connection.createChannel();
        channel.queueDeclare(queue, true, false, true, null);
        channel.basicConsume(queue, false, new DefaultConsumer(channel));
    }

    @Test
    void anImportNamesTheMessagesThatItsPoliciesDrop(@TempDir Path folder) throws IOException {
        declare("q", 5);
        declare("r", 3);
        Path file = Files.writeString(folder.resolve("definitions.json"), """
                {"policies": [
                   {"vhost": "/", "name": "cap", "pattern": "^q", "definition": {"max-length": 1}},
                   {"vhost": "/", "name": "skipped", "pattern": "^q", "priority": 1, "definition": {"shards-per-node": 1}}],
                 "parameters": [
                   {"vhost": "/", "component": "operator_policy", "name": "cap", "value": {"pattern": "^r", "definition": {"max-length": 2}}}]}""");

        CommandLineRun refused = CommandLineRun.answering("n", ctl("import_definitions", file.toString()));

        assertThat(refused.err()).containsSubsequence("Queue 'q'", "4 of 5", "Queue 'r'", "1 of 3", "Import anyway?");
        assertThat(refused.code()).isOne();
        assertThat(messages("q")).isEqualTo(5);
        assertThat(CommandLineRun.of(ctl("import_definitions", file.toString())).err())
                .contains("4 of 5");
        await().until(() -> messages("q") == 1 && messages("r") == 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"set x goes=0", "drain x goes", "revert x"})
    void aRingChangeAsksAgainIfItWouldStrandMoreMessages(String command) {
        api.put("exchanges/%2F/x", "{\"type\": \"x-consistent-hash\"}");
        declare("stays", 0);
        declare("goes", 3);
        for (String queue : List.of("stays", "goes")) {
            api.post("bindings/%2F/e/x/q/" + queue, "{\"routing_key\": \"1\"}").expect(201);
        }
        String[] words = ("ring " + command + " --uri " + api.base()).split(" ");

        CommandLineRun run = CommandLineRun.answeringAfter(() -> publish(4, "amq.default", "goes"), "y", words);

        assertThat(run.err()).containsSubsequence("strand 3 messages?", "The harm has grown", "strand 7 messages?");
        assertThat(api.get("rings/%2F/x").json().path("destinations")).hasSize(2);
    }

    @Test
    void aShovelThatReadsAQueueIsDeletedWithoutAQuestion() {
        api.put("parameters/shovel/%2F/s", """
                {"value": {"src-uri": "amqp://", "src-queue": "a", "dest-uri": "amqp://", "dest-queue": "b"}}""");

        CommandLineRun run = CommandLineRun.answering("n", ctl("delete_shovel", "s"));

        assertThat(run.err()).isEmpty();
        api.get(SHOVEL).expect(404);
    }

    @Test
    void settingOrDeletingAPolicyNamesTheMessagesThatALimitThenDrops() {
        for (int i = 1; i <= 7; i++) {
            declare("q" + i, i);
        }
        String[] limit = ctl("set_policy", "limit", "^q", "{\"max-length\": 1}");

        CommandLineRun refused = CommandLineRun.answering("n", limit);
        assertThat(refused.code()).isOne();
        assertThat(refused.err())
                .contains("Queue 'q7': The length limit drops the oldest messages at once: 6 of 7.")
                .contains("6 queues are affected, and 21 messages leave them")
                .doesNotContain("'q2'");

        api.put("policies/%2F/shield", "{\"pattern\": \"^q\", \"priority\": 1, \"definition\": {\"max-length\": 9}}");
        assertThat(CommandLineRun.answering("n", limit).code()).isZero();
        assertThat(CommandLineRun.answering("n", ctl("clear_policy", "shield")).err())
                .contains("21 messages");
        assertThat(messages("q7")).isEqualTo(7);

        assertThat(CommandLineRun.of(ctl("clear_policy", "shield")).code()).isZero();
        await().until(() -> messages("q7") == 1);
    }

    @Test
    void thePreviewOfAQueueChangeWarnsOfAFullQueueAndOfAMissingDeadLetterExchange() {
        declare("q", 3);

        JsonNode preview = api.post("queues/%2F/q/change", """
                        {"dry_run": true, "arguments":
                          {"x-max-length": 2, "x-overflow": "reject-publish", "x-dead-letter-exchange": "typo"}}""").json();

        assertThat(preview.path("notes").toString())
                .contains("refuses new messages at once (ready messages: 3)", "'typo' does not exist");
    }
}
