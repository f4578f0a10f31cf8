package io.jumpmq.app;

import static io.jumpmq.app.ShovelSite.PARAMETER;
import static io.jumpmq.app.ShovelSite.numbers;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.management.Api;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The queue behind a source exchange of the shovel's own broker. The destination exchange is missing until a test calls
 * {@link #arrived}, so the shovel's worker cannot run before that.
 */
@Tag("slow")
class ShovelBufferTest {
    private static final String LOCAL = "amqp://";
    private static final String SERVER_NAMED = "^amq\\.gen.*";

    private JumpMq broker;
    private ShovelSite site;

    private static JumpMq.Builder builder() {
        return JumpMq.builder().host("127.0.0.1").port(0).management(0).threads(2);
    }

    @BeforeEach
    void start() throws Exception {
        start(builder());
    }

    private void start(JumpMq.Builder builder) throws Exception {
        broker = builder.start();
        site = new ShovelSite(broker.uri(), Api.of(broker));
        site.channel.exchangeDeclare("events", "topic", true);
        site.queue("b", Map.of());
    }

    @AfterEach
    void stop() {
        site.close();
        broker.close();
    }

    private static String from(String exchange, String key) {
        return "'src-exchange': '%s', 'src-exchange-key': '%s', 'dest-exchange': 'out'".formatted(exchange, key);
    }

    private void declare(String keys) {
        ShovelSite.declare(site.api, LOCAL, LOCAL, keys);
    }

    private static String parameter(String sourceUri, String keys) {
        return "{'vhost': '/', 'component': 'shovel', 'name': 's', 'value': {'src-uri': '%s', 'dest-uri': 'amqp://', %s}}"
                .formatted(sourceUri, keys)
                .replace('\'', '"');
    }

    private Api policymaker(String name, String read) {
        site.api.put("users/" + name, "{\"password\": \"secret\", \"tags\": \"policymaker\"}");
        broker.setPermissions("/", name, SERVER_NAMED, SERVER_NAMED + "|^out$", SERVER_NAMED + "|" + read);
        return site.api.as(name, "secret");
    }

    private List<String> buffers() {
        return site.api.get("queues/%2F").json().findValuesAsText("name").stream()
                .filter(name -> name.startsWith("shovel-"))
                .toList();
    }

    private List<String> keysOf(String exchange) {
        return site.api
                .get("exchanges/%2F/" + exchange + "/bindings/source")
                .json()
                .findValuesAsText("routing_key");
    }

    /** Creates the destination, and returns the first messages that arrive there. */
    private List<Integer> arrived(int count) throws Exception {
        site.channel.exchangeDeclare("out", "fanout", true);
        site.channel.queueBind("b", "out", "");
        return site.take("b", count);
    }

    @Test
    void itCollectsFromTheDeclarationOn() throws Exception {
        declare(from("events", "#"));
        site.publish("events", "k", 0, 20);
        assertThat(arrived(20)).isEqualTo(numbers(0, 20));
    }

    @Test
    void itDoesNotExpireWhileTheDestinationIsMissing() throws Exception {
        declare(from("events", "#"));
        site.publish("events", "k", 0, 20);
        site.api
                .put("policies/%2F/unused", "{\"pattern\": \"^shovel-\", \"definition\": {\"expires\": 50}}")
                .expect(201);
        site.queue("witness", Map.of("x-expires", 500));
        await().until(() -> site.api.get("queues/%2F/witness").status() == 404);

        assertThat(arrived(20)).isEqualTo(numbers(0, 20));
    }

    @Test
    void itKeepsItsBacklogThroughChangesOfKeyAndExchangeAndARestart(@TempDir Path data) throws Exception {
        stop();
        start(builder().dataDirectory(data));
        declare(from("events", "a"));
        List<String> first = buffers();
        site.publish("events", "a", 0, 5);
        declare(from("events", "b"));
        site.publish("events", "a", 100, 101);
        site.publish("events", "b", 5, 10);
        stop();
        String file = "{\"parameters\": [" + parameter(LOCAL, from("amq.direct", "c")) + "]}";
        start(builder().dataDirectory(data).definitions(file.getBytes(UTF_8)));
        site.publish("events", "b", 101, 102);
        site.publish("amq.direct", "c", 10, 15);

        assertThat(buffers()).hasSize(1).isEqualTo(first);
        assertThat(site.api.get(PARAMETER).text() + site.api.get("definitions").text())
                .doesNotContain(first.get(0));
        assertThat(arrived(15)).isEqualTo(numbers(0, 15));
        site.api.delete(PARAMETER).expect(204);
        assertThat(buffers()).isEmpty();
    }

    @Test
    void aChangedKeyKeepsAnAutoDeleteExchangeAndChangesTheWeightOnARing() throws Exception {
        site.channel.exchangeDeclare("ring", "x-consistent-hash", true, true, Map.of());
        declare(from("ring", "1"));
        site.publish("ring", "k", 0, 5);
        declare(from("ring", "3"));
        site.publish("ring", "k", 5, 10);
        assertThat(keysOf("ring")).containsExactly("3");
        assertThat(arrived(10)).isEqualTo(numbers(0, 10));
    }

    @Test
    void aChangeThatWouldDeleteTheBacklogIsRefused(@TempDir Path data) throws Exception {
        stop();
        start(builder().dataDirectory(data));
        declare(from("events", "#"));
        site.publish("events", "k", 0, 5);
        String other = parameter(LOCAL, "'src-queue': 'a', 'dest-queue': 'b'");
        String file = "{\"parameters\": [" + other + "]}";

        assertThat(site.api.put(PARAMETER, other).expect(400).text()).contains("would delete the messages");
        assertThat(site.api.post("definitions", file).json().path("skipped").toString())
                .contains("would delete the messages");
        stop();
        start(builder().dataDirectory(data).definitions(file.getBytes(UTF_8)));
        assertThat(arrived(5)).isEqualTo(numbers(0, 5));
    }

    @Test
    void aDefinitionCannotChooseItsBuffer() throws Exception {
        site.publish("", "b", 0, 1);
        declare(from("events", "#") + ", 'jumpmq-buffer': 'b'");
        assertThat(buffers()).hasSize(1);
        site.api.delete(PARAMETER).expect(204);
        site.awaitReady("b", 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic", "x-consistent-hash"})
    void anExchangeIsBoundAsSoonAsItIsDeclared(String type) throws Exception {
        declare(from("late", "1"));
        for (int round = 0; round < 10; round++) {
            site.channel.exchangeDeclare("late", type, false);
            site.publish("late", "1", round, round + 1);
            site.channel.exchangeDelete("late");
        }
        assertThat(arrived(10)).isEqualTo(numbers(0, 10));
    }

    @Test
    void aMissingExchangeAndARefusedBindingAreReported() throws Exception {
        arrived(0);
        declare(from("late", "no weight"));
        site.awaitStatus("reason", "no exchange 'late'");
        site.channel.exchangeDeclare("late", "topic", true);
        site.awaitStatus("state", "running");

        site.channel.exchangeDelete("late");
        site.channel.exchangeDeclare("late", "x-consistent-hash", true);
        site.awaitStatus("state", "terminated");
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic", "x-consistent-hash"})
    void aClientCanNeitherDeleteNorUnbindIt(String type) throws Exception {
        site.channel.exchangeDeclare("source", type, true);
        declare(from("source", "1"));
        String buffer = buffers().get(0);
        String reason = "collects the messages of shovel 's' in vhost '/': change or delete the shovel instead";

        assertThat(site.api
                        .delete("queues/%2F/" + buffer + "?if-drained=true")
                        .expect(400)
                        .text())
                .contains(reason);
        assertThatThrownBy(() -> site.newChannel().queueDelete(buffer))
                .rootCause()
                .hasMessageContainingAll("PRECONDITION_FAILED", reason);
        assertThatThrownBy(() -> site.newChannel().queueUnbind(buffer, "source", "1"))
                .rootCause()
                .hasMessageContainingAll("PRECONDITION_FAILED", reason);

        site.channel.queueBind(buffer, "events", "1");
        site.channel.queueUnbind(buffer, "events", "1");
        site.publish("source", "1", 0, 5);
        assertThat(arrived(5)).isEqualTo(numbers(0, 5));
    }

    @ParameterizedTest
    @ValueSource(strings = {LOCAL, "amqp://ann:secret@"})
    void itCollectsOnlyWhileItsUserMayReadTheExchange(String uri) throws Exception {
        Api ann = policymaker("ann", "^$");
        ShovelSite.declare(ann, uri, uri, from("events", "#"));
        site.publish("events", "k", 100, 101);
        assertThat(buffers()).isEmpty();

        policymaker("ann", "^events$");
        site.publish("events", "k", 0, 5);
        site.api.put("topic-permissions/%2F/ann", "{\"exchange\": \"events\", \"write\": \"\", \"read\": \"^a\"}");
        site.publish("events", "k", 101, 102);
        site.api.delete("topic-permissions/%2F/ann").expect(204);
        site.publish("events", "k", 5, 10);
        assertThat(arrived(10)).isEqualTo(numbers(0, 10));
    }

    @Test
    void aWrongPasswordCollectsNothingButAnOutdatedOneLosesNothing() throws Exception {
        policymaker("ann", "^events$");
        ShovelSite.declare(site.api, "amqp://ann:wrong@", LOCAL, from("events", "#"));
        assertThat(buffers()).isEmpty();

        ShovelSite.declare(site.api, "amqp://ann:secret@", LOCAL, from("events", "#"));
        site.api.put("users/ann", "{\"password\": \"new\", \"tags\": \"\"}").expect(204);
        site.publish("events", "k", 0, 5);
        ShovelSite.declare(site.api, "amqp://ann:new@", LOCAL, from("events", "#"));
        assertThat(arrived(5)).isEqualTo(numbers(0, 5));
    }

    @Test
    void aUserDoesNotInheritTheBacklogOfAnotherUser() throws Exception {
        Api ann = policymaker("ann", "^events$");
        Api bob = policymaker("bob", "^amq.topic$");
        ann.put(PARAMETER, parameter(LOCAL, from("events", "#"))).expect(201);
        assertThat(bob.put(PARAMETER, parameter(LOCAL, from("amq.topic", "#")))
                        .expect(401)
                        .text())
                .contains("another user's permissions");
        ann.put(PARAMETER, parameter(LOCAL, from("events", "a"))).expect(204);
    }

    @Test
    void theBufferOfAFallbackUriDoesNotCollectBeforeItIsUsed() {
        site.api.put("vhosts/first", "{}").expect(201);
        site.api
                .put(
                        PARAMETER,
                        parameter("URIS", from("amq.topic", "#"))
                                .replace("\"URIS\"", "[\"amqp:///first\", \"amqp://\"]"))
                .expect(201);
        assertThat(buffers()).isEmpty();
        assertThat(site.api.get("queues/first").json()).hasSize(1);
    }

    @Test
    void anExportOmitsTheBufferAndAnImportOmitsThatOfAnOlderExport() {
        declare(from("events", "#"));
        String buffer = buffers().get(0);
        ObjectNode export = (ObjectNode) site.api.get("definitions/%2F").json();
        assertThat(export.toString()).doesNotContain(buffer);

        ((ArrayNode) export.get("queues")).addObject().put("name", buffer);
        ((ArrayNode) export.get("bindings"))
                .addObject()
                .put("source", "events")
                .put("destination", buffer)
                .put("routing_key", "#");
        site.api.delete(PARAMETER).expect(204);
        site.api.post("definitions/%2F", export.toString()).expect(204);
        assertThat(buffers()).containsExactly(buffer);

        site.api.delete(PARAMETER).expect(204);
        export.putArray("parameters");
        JsonNode report = site.api.post("definitions/%2F", export.toString()).json();
        assertThat(report.path("skipped").toString()).contains("the buffer of a shovel");
        assertThat(buffers()).isEmpty();
    }
}
