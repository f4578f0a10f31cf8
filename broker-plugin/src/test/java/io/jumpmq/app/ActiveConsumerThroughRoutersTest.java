package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.jumpmq.management.Api;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ActiveConsumerThroughRoutersTest extends RouterScenario {
    /** Whether each consumer is listed as active, by its prefetch count. */
    private static Map<Integer, Boolean> active() {
        return Api.of(node)
                .get("consumers")
                .expect(200)
                .json()
                .valueStream()
                .collect(Collectors.toMap(
                        one -> one.path("prefetch_count").asInt(),
                        one -> one.path("active").asBoolean()));
    }

    private Channel subscribe(JumpMq at, int prefetch) throws Exception {
        await().ignoreExceptions().until(() -> channel(at).queueDeclarePassive("single") != null);
        Channel channel = channel(at);
        channel.basicQos(prefetch);
        channel.basicConsume("single", false, "same-tag", (tag, delivery) -> {}, tag -> {});
        return channel;
    }

    @Test
    void onlyOneOfTheRemoteConsumersWithEqualTagsIsListedAsActive() throws Exception {
        channel(nodes.get(1)).queueDeclare("single", true, false, false, Map.of("x-single-active-consumer", true));
        Channel first = subscribe(node, 1);
        subscribe(nodes.get(2), 2);
        subscribe(router, 3);

        await().untilAsserted(() -> assertThat(active()).isEqualTo(Map.of(1, true, 2, false, 3, false)));

        first.close();

        await().untilAsserted(() -> assertThat(active()).isEqualTo(Map.of(2, true, 3, false)));
    }
}
