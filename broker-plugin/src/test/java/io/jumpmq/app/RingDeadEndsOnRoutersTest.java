package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import io.jumpmq.cli.CommandLineRun;
import io.jumpmq.testing.Timeouts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Messages that reach no queue behind a ring, in a cluster with routers. */
@Tag("slow")
class RingDeadEndsOnRoutersTest extends RouterScenario {
    private Channel declare(String ring) throws Exception {
        Channel channel = channel(node);
        channel.exchangeDeclare(ring, "x-consistent-hash", true);
        channel.exchangeDeclare(ring + "-worker", "fanout", true);
        channel.exchangeBind(ring + "-worker", ring, "1");
        channel.queueDeclare(ring + "-queue", true, false, false, null);
        return channel;
    }

    @Test
    void everyNodeReportsTheMessagesOfAllNodesAndRoutersUntilAQueueIsBound() throws Exception {
        Channel direct = declare("summed");
        for (JumpMq at : List.of(nodes.get(1), nodes.get(2), router, otherRouter)) {
            Channel channel = channel(at);
            channel.exchangeDeclare("reached-" + at.port(), "fanout"); // The reply brings its catalog up to date.
            channel.basicPublish("summed", "key", null, new byte[1]);
            channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        }

        await().untilAsserted(() -> {
            for (JumpMq at : nodes) {
                JsonNode ring = get(at, "rings/%2F/summed");
                assertThat(ring.path("unroutable").asInt()).isEqualTo(4);
                assertThat(ring.path("uncounted_nodes")).isEmpty();
            }
        });
        assertThat(run("ring", "check", "summed").out()).contains("has led 4 messages to no queue");
        assertThat(run("ring", "list").out()).containsPattern("\nsummed .*  critical: unroutable\n");

        direct.queueBind("summed-queue", "summed-worker", "");
        await().untilAsserted(
                        () -> assertThat(run("ring", "check", "summed").out()).contains("is sound"));
    }

    @Test
    void theChecksFailWhileAnotherNodeOrARouterDropsTheMessagesOfAnEmptyRing() throws Exception {
        Channel direct = channel(node);
        Map<String, List<JumpMq>> droppers = Map.of(
                "empty-on-node", List.of(nodes.get(2)),
                "empty-on-router", List.of(router),
                "empty-on-both", List.of(nodes.get(1), router));
        for (Map.Entry<String, List<JumpMq>> entry : droppers.entrySet()) {
            String ring = entry.getKey();
            for (JumpMq at : entry.getValue()) {
                Channel channel = channel(at);
                channel.exchangeDeclare(ring, "x-consistent-hash", true);
                channel.basicPublish(ring, "key", null, new byte[1]);
                channel.waitForConfirmsOrDie(Timeouts.MILLIS);
            }

            assertThat(get(node, "problems").path("problems").findValuesAsText("name"))
                    .containsOnlyOnce(ring);
            CommandLineRun check = run("ring", "check", ring);
            assertThat(check.out()).containsOnlyOnce("it has no destinations");
            assertThat(check.code()).isOne();

            direct.queueDeclare(ring, true, false, false, null);
            direct.queueBind(ring, ring, "1");
            await().until(() -> run("ring", "check", ring).code() == 0);
            assertThat(get(node, "problems").path("problems").findValuesAsText("name"))
                    .doesNotContain(ring);
        }
    }

    @Test
    void aRouterCountsAMessageThatOnlyAnotherSubscriberGetsUnlessItsCatalogWasBehind() throws Exception {
        Channel direct = declare("beside");
        direct.exchangeDeclare("beside-source", "fanout", true);
        direct.exchangeBind("beside", "beside-source", "");
        direct.queueDeclare("beside-audit", true, false, false, null);
        direct.queueBind("beside-audit", "beside-source", "");
        Channel publisher = channel(router);
        publisher.exchangeDeclare("beside-latest", "fanout");

        publisher.basicPublish("beside-source", "lost", null, new byte[1]);
        publisher.waitForConfirmsOrDie(Timeouts.MILLIS);
        await().untilAsserted(() ->
                assertThat(run("ring", "list").out()).containsPattern("\nbeside .*  critical: unroutable\n"));

        freezeCatalog();
        direct.queueBind("beside-queue", "beside-worker", "");
        publisher.basicPublish("beside-source", "delivered", null, new byte[1]);
        publisher.basicQos(0);
        thaw.complete(null);
        publisher.waitForConfirmsOrDie(Timeouts.MILLIS);

        assertThat(direct.messageCount("beside-queue")).isOne();
        await().until(() -> get(node, "rings/%2F/beside").path("routed").asInt() == 2);
        assertThat(get(node, "rings/%2F/beside").path("unroutable").asInt()).isOne();
    }

    @Test
    void aRouterDoesNotCountAMessageWhoseBindingItHasYetToLearn() throws Exception {
        Channel direct = declare("stale");
        Channel stale = channel(router);
        stale.exchangeDeclare("latest", "fanout");
        freezeCatalog();
        direct.queueBind("stale-queue", "stale-worker", "");

        stale.basicPublish("stale", "key", null, new byte[1]);
        stale.basicQos(0); // A round trip, which ensures that the router has routed the message.
        thaw.complete(null);
        stale.waitForConfirmsOrDie(Timeouts.MILLIS);

        assertThat(direct.messageCount("stale-queue")).isOne();
        await().until(() -> get(node, "rings/%2F/stale").path("routed").asInt() == 1);
        assertThat(get(node, "rings/%2F/stale").path("unroutable").asInt(-1)).isZero();
    }
}
