package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.jumpmq.management.Api;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A router leads no queue, so it must get everything that its API shows of an ordered ring's waits from the nodes. */
@Tag("slow")
class OrderedWaitsRouterTest extends RouterScenario {
    @Test
    void aRingWaitCanBeEstimatedShownAndReleasedThroughARouter() throws Exception {
        Channel channel = channel(router);
        channel.confirmSelect();
        channel.exchangeDeclare(
                "x", "x-consistent-hash", true, false, Map.of("x-ordered", true, "x-ordered-timeout", 0));
        channel.queueDeclare("old", true, false, false, Map.of("x-queue-type", "quorum"));
        channel.queueDeclare("new", true, false, false, null);
        channel.queueBind("old", "x", "1");
        channel.basicPublish("x", "key", null, null);
        Api api = Api.of(router);
        String weights = "{\"weights\": {\"old\": 0, \"new\": 1}}";

        await().untilAsserted(() -> {
            channel.basicPublish("x", "key", null, null);
            channel.waitForConfirmsOrDie();
            channel.basicAck(channel.basicGet("old", false).getEnvelope().getDeliveryTag(), false);
            assertThat(api.post("rings/%2F/x/preview", weights)
                            .json()
                            .at("/wait/seconds")
                            .asDouble())
                    .isPositive();
        });
        api.put("rings/%2F/x/weights", weights).expect(200);
        channel.basicPublish("x", "key", null, null);
        channel.waitForConfirmsOrDie();

        await().until(() ->
                api.get("rings/%2F/x").json().at("/waits/0/messages").asInt() == 1);
        assertThat(channel.basicGet("new", true)).isNull();
        api.post("rings/%2F/x/release", "").expect(200);
        await().until(() -> channel.basicGet("new", true) != null);
    }
}
