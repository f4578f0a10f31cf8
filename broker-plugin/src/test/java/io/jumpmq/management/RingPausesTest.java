package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.app.JumpMq;
import io.jumpmq.cli.CommandLineRun;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests ring changes that would move a paused key to another queue, which an operator must explicitly accept. The key
 * "customer" is paused in the elastic queue {@code old}, which has all keys of the unordered ring {@code x}.
 */
@Tag("slow")
class RingPausesTest {
    private static final String MOVE = "{\"weights\": {\"old\": 0, \"new\": 1}}";

    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();
    private final Api api = Api.of(broker);
    private Connection connection;
    private Channel channel;

    @BeforeEach
    void declare() throws Exception {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        connection = factory.newConnection();
        channel = connection.createChannel();
        channel.exchangeDeclare("x", "x-consistent-hash");
        channel.queueDeclare("old", true, false, false, Map.of("x-elastic", true));
        channel.queueDeclare("new", true, false, false, null);
        channel.queueBind("old", "x", "1");
        api.post("queues/%2F/old/keys/pause", "{\"key\": \"customer\"}");
    }

    @AfterEach
    void stop() {
        connection.abort();
        broker.close();
    }

    private CommandLineRun ring(String arguments) {
        return CommandLineRun.of(
                ("ring " + arguments + " --uri http://127.0.0.1:" + broker.managementPort()).split(" "));
    }

    private String owner() {
        return api.get("rings/%2F/x/locate?key=customer")
                .json()
                .path("destination")
                .asText();
    }

    @Test
    void previewsNameThePausedKeyThatWouldMove() {
        assertThat(api.post("rings/%2F/x/preview", MOVE).json().path("moved_paused_keys"))
                .isEqualTo(Api.json("""
                [{"key": "customer", "hex": "637573746f6d6572", "queue": "old", "certain": true, "to": "new"}]"""));
        assertThat(ring("preview x old=0 new=1").out()).contains("WARNING: paused key customer of old moves to new");
        assertThat(ring("preview x old=2").out()).doesNotContain("paused");
    }

    @Test
    void everyRequestThatWouldMoveThePausedKeyNeedsConsent() {
        assertThat(List.of(
                        api.put("rings/%2F/x/weights", MOVE),
                        api.post("rings/%2F/x/history/1/revert", ""),
                        api.post("bindings/%2F/e/x/q/new", "{\"routing_key\": \"10000\"}"),
                        api.delete("bindings/%2F/e/x/q/old/1")))
                .allSatisfy(reply -> {
                    assertThat(reply.status()).isEqualTo(409);
                    assertThat(reply.text()).contains("paused key 'customer' of queue 'old'", "ignore_pauses=true");
                });
        assertThat(owner()).isEqualTo("old");

        assertThat(api.put("rings/%2F/x/weights", "{\"weights\": {\"old\": 2}}").status())
                .isEqualTo(200);
        assertThat(api.put("rings/%2F/x/weights?ignore_pauses=true", MOVE).status())
                .isEqualTo(200);
        assertThat(owner()).isEqualTo("new");
    }

    @ParameterizedTest
    @ValueSource(strings = {"set x old=0 new=1", "drain x old", "revert x"})
    void commandsAskForConfirmationHoweverFewKeysMove(String command) {
        assertThat(ring(command + " --ask-above 100").err()).contains("may move paused keys", "--yes");
        assertThat(owner()).isEqualTo("old");

        assertThat(ring(command + " --yes").out()).contains("paused key customer of old", "Done");
    }

    @Test
    void ringShowWarnsOfAPausedKeyThatABindMovedToAnotherQueueUntilItIsResumed() throws Exception {
        assertThat(ring("show x").out()).doesNotContain("paused key customer");

        channel.queueBind("new", "x", "10000");

        assertThat(ring("show x").out()).contains("WARNING: paused key customer of old is now routed to new");
        assertThat(api.put("rings/%2F/x/weights", MOVE).status()).isEqualTo(200);
        api.post("queues/%2F/old/keys/resume", "{\"key\": \"customer\"}");
        assertThat(ring("show x").out()).doesNotContain("paused");
    }

    @Test
    void changingARingOfRingsNeedsConsentToo() throws Exception {
        channel.exchangeDeclare("outer", "x-consistent-hash");
        channel.exchangeBind("x", "outer", "1");

        assertThat(api.put("rings/%2F/outer/weights", "{\"weights\": {\"new\": 10000}}")
                        .status())
                .isEqualTo(409);
    }

    @Test
    void ringSetWarnsThatAPausedKeyMayMoveIfAnOuterRingHashesAnotherField() throws Exception {
        channel.exchangeDeclare("outer", "x-consistent-hash", false, false, Map.of("hash-header", "tenant"));
        channel.exchangeBind("x", "outer", "1");

        assertThat(ring("set outer new=1 --yes").out()).contains("paused key customer of old may move", "Done");
    }

    @Test
    void seeingThePausedKeyNeedsReadPermissionOnItsQueue() {
        api.put("users/u", "{\"password\": \"p\", \"tags\": \"management\"}");
        api.put("permissions/%2F/u", "{\"configure\": \"\", \"read\": \"^x$\", \"write\": \".*\"}");
        Api user = api.as("u", "p");

        assertThat(List.of(
                        user.get("rings/%2F/x"),
                        user.post("rings/%2F/x/preview", MOVE),
                        user.put("rings/%2F/x/weights", MOVE)))
                .allSatisfy(reply ->
                        assertThat(reply.text()).contains("(hidden)").doesNotContain("customer", "637573746f6d6572"));
    }
}
