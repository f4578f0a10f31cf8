package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.management.Api;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shovel reads an exchange of the broker {@code there} through a queue in that broker. */
@Tag("slow")
class RemoteExchangeShovelTest {
    private static final String FROM_EXCHANGE =
            "'src-exchange': 'amq.topic', 'src-exchange-key': 'k', 'dest-queue': 'b'";

    private final Deque<AutoCloseable> started = new ArrayDeque<>();
    private ShovelSite there;
    private String source;

    @BeforeEach
    void start() throws Exception {
        there = start(JumpMq.builder());
        source = "amqp://guest:guest@127.0.0.1:" + there.channel.getConnection().getPort();
    }

    private ShovelSite start(JumpMq.Builder builder) throws Exception {
        JumpMq broker =
                builder.host("127.0.0.1").port(0).management(0).threads(1).start();
        started.push(broker);
        ShovelSite site = new ShovelSite(broker.uri(), Api.of(broker));
        started.push(site);
        return site;
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable part : started) {
            part.close();
        }
    }

    private ShovelSite startShovel(JumpMq.Builder builder, String keys) throws Exception {
        ShovelSite here = start(builder);
        ShovelSite.declare(here.api, source, "amqp://", keys);
        here.awaitStatus("state", "running");
        return here;
    }

    private JsonNode queues() {
        return there.api.get("queues").json();
    }

    private List<String> boundKeys() {
        return there.api.get("exchanges/%2F/amq.topic/bindings/source").json().findValuesAsText("routing_key");
    }

    @Test
    void theMessagesThatArePublishedWhileTheShovelsNodeIsDownArriveLater(@TempDir Path folder) throws Exception {
        assertThat(startShovel(JumpMq.builder().dataDirectory(folder), FROM_EXCHANGE)
                        .api
                        .get(ShovelSite.STATUS)
                        .json()
                        .has("warning"))
                .isFalse();
        started.pop().close();
        started.pop().close();

        there.publish("amq.topic", "k", 0, 20);
        assertThat(queues().at("/0/arguments/x-expires").asLong()).isEqualTo(3_600_000);

        ShovelSite here = start(JumpMq.builder().dataDirectory(folder));
        assertThat(here.take("b", 20)).isEqualTo(ShovelSite.numbers(0, 20));
    }

    @Test
    void equalShovelsOfTwoClustersEachGetAllMessagesAndDeleteOnlyTheirOwnQueue() throws Exception {
        ShovelSite first = startShovel(JumpMq.builder(), FROM_EXCHANGE);
        ShovelSite second = startShovel(JumpMq.builder(), FROM_EXCHANGE);
        assertThat(queues()).hasSize(2);

        first.api.delete(ShovelSite.PARAMETER).expect(204);
        await().until(() -> queues().size() == 1);

        there.publish("amq.topic", "k", 0, 5);
        assertThat(second.take("b", 5)).isEqualTo(ShovelSite.numbers(0, 5));
    }

    @Test
    void theQueueArgumentsApply() throws Exception {
        startShovel(
                JumpMq.builder(), FROM_EXCHANGE + ", 'src-queue-args': {'x-queue-type': 'quorum', 'x-expires': 90000}");

        assertThat(queues().at("/0/type").asText()).isEqualTo("quorum");
        assertThat(queues().at("/0/arguments/x-expires").asLong()).isEqualTo(90_000);
    }

    /** Changes the shovel so that it takes no message, because its destination is missing. */
    private void stall(ShovelSite here) {
        ShovelSite.declare(
                here.api, source, "amqp://", FROM_EXCHANGE.replace("'b'", "'missing'") + ", 'dest-predeclared': true");
        here.awaitStatus("reason", "missing");
    }

    @Test
    void theBacklogOutlastsAChangeOfTheDestination() throws Exception {
        ShovelSite here = startShovel(JumpMq.builder(), FROM_EXCHANGE);
        stall(here);
        there.publish("amq.topic", "k", 0, 5);

        ShovelSite.declare(here.api, source, "amqp://", FROM_EXCHANGE);

        assertThat(here.take("b", 5)).isEqualTo(ShovelSite.numbers(0, 5));
    }

    @Test
    void anotherKeyUnbindsTheOldQueueAndDeletesItOnlyIfItIsEmpty() throws Exception {
        ShovelSite here = startShovel(JumpMq.builder(), FROM_EXCHANGE);
        String first = queues().at("/0/name").asText();
        stall(here);
        there.publish("amq.topic", "k", 0, 5);

        for (String key : List.of("second", "third")) {
            ShovelSite.declare(here.api, source, "amqp://", FROM_EXCHANGE.replace("'k'", "'" + key + "'"));
            await().until(() -> boundKeys().equals(List.of(key)) && queues().size() == 2);
        }

        assertThat(there.channel.messageCount(first)).isEqualTo(5);
    }

    @Test
    void aUserWhoMayUseOnlyServerNamedQueuesGetsATemporaryOneAndAdviceThatWorks() throws Exception {
        String permissions = "{\"configure\": \"%1$s\", \"write\": \"%1$s\", \"read\": \"%1$s|amq.topic\"}";
        there.api.put("users/reader", "{\"password\": \"p\", \"tags\": \"\"}").expect(201);
        there.api.put("permissions/%2F/reader", permissions.formatted("amq.gen-.*"));
        source = source.replace("guest:guest", "reader:p");
        ShovelSite here = startShovel(JumpMq.builder(), FROM_EXCHANGE);

        String warning =
                here.awaitStatus("warning", "temporary queue").path("warning").asText();
        there.publish("amq.topic", "k", 0, 1);
        assertThat(here.take("b", 1)).containsExactly(0);

        String queue = warning.split("'", -1)[1];
        there.api.put("permissions/%2F/reader", permissions.formatted(queue));
        here.api.delete(ShovelSite.STATUS + "/restart").expect(204);
        await().until(() -> queues().findValuesAsText("name").equals(List.of(queue)));
        assertThat(here.awaitStatus("state", "running").has("warning")).isFalse();
    }
}
