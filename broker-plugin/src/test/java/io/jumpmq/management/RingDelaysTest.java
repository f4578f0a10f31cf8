package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.cli.ShellWords;
import io.jumpmq.testing.Timeouts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests changes of an ordered ring that would move a key whose messages wait for longer than the ring does. The ring
 * {@code x} hashes the tenant, and its elastic queue {@code old} has all keys.
 */
@Tag("slow")
class RingDelaysTest {
    private static final String MOVE = "{\"weights\": {\"old\": 0, \"new\": 1}}";
    private static final int HOUR = 3_600_000;

    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private final Api api = Api.of(broker);
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void declare() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setAutomaticRecoveryEnabled(false);
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
        channel.exchangeDeclare("x", "x-consistent-hash", true, false, Map.of("hash-header", "account"));
        setPolicy("{\"ordered\": true}");
        channel.queueDeclare(
                "old", true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-header", "account"));
        channel.queueDeclare("new", true, false, false, null);
        channel.queueBind("old", "x", "1");
    }

    @AfterEach
    void stop() {
        connection.abort();
        broker.close();
    }

    private void setPolicy(String definition) {
        api.put("policies/%2F/p", "{\"pattern\": \"^x$\", \"definition\": " + definition + "}");
    }

    private void publish(String exchange, String key, Map<String, Object> headers) throws Exception {
        channel.basicPublish(
                exchange,
                key,
                new AMQP.BasicProperties.Builder().headers(headers).build(),
                null);
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
    }

    /** Publishes a message with the key "k", and makes a worker's request about it. */
    private void request(String verb, String tenant, int millis) throws Exception {
        publish("x", "k", Map.of("account", tenant));
        Object receipt = channel.basicGet("old", false).getProps().getHeaders().get("x-receipt");
        publish("amq.delivery", verb, Map.of("receipt", receipt, "ms", millis));
    }

    private CommandLineRun run(String arguments) {
        return CommandLineRun.of((arguments + " --uri http://127.0.0.1:" + broker.managementPort()).split(" "));
    }

    private JsonNode moved(String weights) {
        return api.post("rings/%2F/x/preview", weights).json().path("moved_long_delays");
    }

    private String owner(String tenant) {
        return api.get("rings/%2F/x/locate?key=" + tenant)
                .json()
                .path("destination")
                .asText();
    }

    @ParameterizedTest
    @ValueSource(strings = {"set x old=0 new=1", "set x new=10000"})
    void aCommandAsksFirstAndWarnsEvenWithYes(String command) throws Exception {
        request("postpone", "acme", HOUR);

        assertThat(run("ring " + command + " --ask-above 100").err()).contains("may lose their order", "--yes");
        assertThat(owner("acme")).isEqualTo("old");

        assertThat(run("ring " + command + " --yes").out())
                .contains(
                        "WARNING: key acme/k of old moves; its deliveries are stopped for up to 3,",
                        "jumpmq queues retry old acme/k\n",
                        "Done");
    }

    @Test
    void aDrainAsksFirstUnlessItMovesTheBacklog() throws Exception {
        channel.queueBind("new", "x", "1");
        request("postpone", tenantOf("old"), HOUR);

        assertThat(run("ring drain x old --ask-above 100").err()).contains("may lose their order");
        assertThat(run("ring drain x old --move --ask-above 0").out())
                .contains("Backlog to move")
                .doesNotContain("deliveries are stopped");
    }

    private String tenantOf(String queue) {
        return IntStream.range(0, 100)
                .mapToObj(number -> "t" + number)
                .filter(tenant -> owner(tenant).equals(queue))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void theHttpApiNeedsNoConsentAndItsPreviewNamesExactlyTheKeysAndTenantsThatMove() throws Exception {
        List<String> tenants =
                IntStream.range(0, 16).mapToObj(number -> "t" + number).toList();
        for (int i = 0; i < tenants.size(); i++) {
            request(i % 2 == 0 ? "postpone" : "back-off", tenants.get(i), HOUR);
        }
        String half = "{\"weights\": {\"new\": 1}}";
        JsonNode preview = moved(half);

        assertThat(api.put("rings/%2F/x/weights", half).status()).isEqualTo(200);

        assertThat(preview.findValuesAsText("scope")).contains("key", "tenant");
        assertThat(preview.findValuesAsText("key").stream().map(key -> key.replace("/k", "")))
                .hasSizeLessThan(tenants.size())
                .containsExactlyInAnyOrderElementsOf(tenants.stream()
                        .filter(tenant -> owner(tenant).equals("new"))
                        .toList());
    }

    @Test
    void eachRemedyEndsTheWarning() throws Exception {
        request("postpone", "a", HOUR);
        request("back-off", "b", HOUR);
        publish("x", "k", Map.of("account", "c"));
        run("queues pause old --tenant c");
        api.put("queues/%2F/old/pause", "{}");
        assertThat(run("ring preview x old=0 new=1").out())
                .contains(
                        "key a/k of old moves",
                        "tenant b of old moves",
                        "tenant c of old moves; its deliveries are stopped until an operator resumes them",
                        "any key of old may move");

        for (String definition : List.of("{\"ordered\": true, \"ordered-timeout\": 0}", "{\"ordered\": false}")) {
            setPolicy(definition);
            assertThat(moved(MOVE)).isEmpty();
        }
        setPolicy("{\"ordered\": true, \"ordered-timeout\": " + HOUR + "}");
        assertThat(moved(MOVE).findValuesAsText("scope")).containsExactly("queue", "tenant");

        setPolicy("{\"ordered\": true}");
        publish("x", "k", Map.of("account", "d"));
        run("queues pause old d/k --for 1h");
        assertThat(followAdvice("ring preview x old=0 new=1"))
                .containsExactlyInAnyOrder(
                        "jumpmq queues retry old a/k",
                        "jumpmq queues resume old --tenant b",
                        "jumpmq queues resume old --tenant c",
                        "jumpmq queues resume old d/k",
                        "jumpmq queues resume old --all");
        assertThat(moved(MOVE)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"it's $HOME", "-t", "a\tb"})
    void theAdviceCanBePastedWhateverTheNames(String name) throws Exception {
        api.put("vhosts/shop", "{}");
        api.put("permissions/shop/guest", "{\"configure\": \".*\", \"read\": \".*\", \"write\": \".*\"}");
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setVirtualHost("shop");
        try (Connection shop = factory.newConnection()) {
            channel = shop.createChannel();
            channel.confirmSelect();
            channel.exchangeDeclare("x", "x-consistent-hash", true, false, Map.of("hash-header", "account"));
            api.put("policies/shop/p", "{\"pattern\": \"^x$\", \"definition\": {\"ordered\": true}}");
            channel.queueDeclare(
                    "old", true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-header", "account"));
            channel.queueDeclare("new", true, false, false, null);
            channel.queueBind("old", "x", "1");
            request("postpone", name, HOUR);
            request("back-off", name + "2", HOUR);

            assertThat(followAdvice("ring preview x old=0 new=1 -p shop")).hasSize(2);

            assertThat(run("ring preview x old=0 new=1 -p shop").out()).doesNotContain("deliveries are stopped");
        }
    }

    /** Runs and returns the commands that a preview advises, with the arguments that a shell reads in them. */
    private List<String> followAdvice(String preview) throws Exception {
        List<String> commands = run(preview)
                .out()
                .lines()
                .filter(line -> line.contains("jumpmq queues "))
                .map(line -> line.substring(line.indexOf("jumpmq queues ")))
                .toList();
        for (String command : commands) {
            List<String> words = new ArrayList<>(ShellWords.of(command));
            words.addAll(2, List.of("--uri", "http://127.0.0.1:" + broker.managementPort()));
            CommandLineRun run = CommandLineRun.of(words.toArray(String[]::new));
            assertThat(run.code()).as("%s: %s", command, run.err()).isZero();
        }
        return commands;
    }

    @Test
    void seeingTheKeyNeedsReadPermissionOnItsQueue() throws Exception {
        request("postpone", "acme", HOUR);
        api.put("users/u", "{\"password\": \"p\", \"tags\": \"management\"}");
        api.put("permissions/%2F/u", "{\"configure\": \"\", \"read\": \"^$\", \"write\": \".*\"}");
        Api user = api.as("u", "p");

        assertThat(List.of(
                        user.get("rings/%2F/x").json().path("long_delays"),
                        user.post("rings/%2F/x/preview", MOVE).json().path("moved_long_delays")))
                .allSatisfy(delays ->
                        assertThat(delays.toString()).contains("(hidden)").doesNotContain("acme", "61636d65"));
        CommandLineRun preview = CommandLineRun.of(
                "ring", "preview", "x", "old=0", "new=1", "--uri", "http://u:p@127.0.0.1:" + broker.managementPort());
        assertThat(preview.out()).as(preview.err()).contains("jumpmq queues retry old KEY\n");
    }
}
