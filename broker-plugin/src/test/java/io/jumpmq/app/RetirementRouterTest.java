package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.jumpmq.management.Api;
import io.jumpmq.testing.Timeouts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A router learns through gossip that a queue retires from its ring. The messages that are published through the router
 * must stay in order.
 */
@Tag("slow")
class RetirementRouterTest extends RouterScenario {
    private static final String PATH = "rings/%2F/x/retirements";

    @Test
    void messagesPublishedThroughARouterStayInOrderDuringARetirement() throws Exception {
        Channel channel = channel(router);
        channel.confirmSelect();
        channel.exchangeDeclare("x", "x-consistent-hash", true);
        channel.queueDeclare("old", true, false, false, Map.of("x-queue-type", "quorum"));
        channel.queueDeclare("new", true, false, false, null);
        channel.queueBind("old", "x", "10000");
        channel.queueBind("new", "x", "1");
        AtomicInteger published = new AtomicInteger();
        Api api = Api.of(router);

        publish(channel, published);
        assertThat(channel.messageCount("new")).isZero();
        api.post(PATH + "?await=all", "{\"queues\": [\"old\"]}").expect(200);
        await().until(() -> !api.get(PATH).json().isEmpty());
        await().pollInterval(Duration.ofMillis(1)).until(() -> {
            publish(channel, published);
            return api.get(PATH).json().isEmpty();
        });
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);

        List<Integer> received = new CopyOnWriteArrayList<>();
        channel.basicConsume(
                "new", true, (tag, got) -> received.add(Integer.valueOf(new String(got.getBody(), UTF_8))), tag -> {});
        await().until(() -> received.size() >= published.get());
        assertThat(received)
                .isEqualTo(IntStream.range(0, published.get()).boxed().toList());
    }

    private static void publish(Channel channel, AtomicInteger published) throws Exception {
        for (int i = 0; i < 10; i++) {
            channel.basicPublish(
                    "x",
                    "key",
                    null,
                    Integer.toString(published.getAndIncrement()).getBytes(UTF_8));
        }
    }
}
