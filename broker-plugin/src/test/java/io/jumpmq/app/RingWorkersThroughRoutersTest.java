package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.jumpmq.management.Api;
import io.jumpmq.management.api.rings.document.RingWorkers;
import io.jumpmq.management.api.rings.document.RingWorkers.Worker;
import io.jumpmq.management.http.Json;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RingWorkersThroughRoutersTest extends RouterScenario {
    private static final List<String> QUEUES = List.of("q0", "q1", "q2");

    private static RingWorkers workers(JumpMq at) {
        return Json.recordOf(
                Api.of(at).get("rings/%2F/orders").expect(200).json().path("workers"), RingWorkers.class);
    }

    @Test
    void everyNodeAndRouterTellsWorkersWithTheSameConsumerTagsApartAndNamesASilentNode() throws Exception {
        for (int i = 0; i < QUEUES.size(); i++) {
            Channel channel = channel(nodes.get(i));
            channel.exchangeDeclare("orders", "x-consistent-hash", true);
            channel.queueDeclare(
                    QUEUES.get(i),
                    true,
                    false,
                    false,
                    Map.of("x-single-active-consumer", true, "x-queue-type", i == 0 ? "quorum" : "classic"));
            channel.queueBind(QUEUES.get(i), "orders", "1");
        }
        for (JumpMq at : List.of(router, otherRouter, nodes.get(1))) {
            await().ignoreExceptions().until(() -> channel(at).queueDeclarePassive("q2") != null);
            Channel worker = channel(at);
            for (String queue : QUEUES) {
                worker.basicConsume(queue, false, queue, (tag, delivery) -> {}, tag -> {});
            }
        }

        for (JumpMq at : List.of(node, otherRouter)) {
            await().untilAsserted(() -> {
                RingWorkers workers = workers(at);
                assertThat(workers.connections())
                        .extracting(Worker::activeQueues, Worker::standbyCount)
                        .containsExactly(tuple(QUEUES, 0), tuple(List.of(), 3), tuple(List.of(), 3));
                assertThat(workers.note()).isNotNull();
            });
        }

        nodes.get(2).close();

        await().untilAsserted(() -> {
            RingWorkers workers = workers(node);
            assertThat(workers.unreportedNodes()).containsExactly("n3");
            assertThat(workers.connections().get(0).activeQueues()).containsExactly("q0", "q1");
            assertThat(workers.note()).isNull();
        });
    }
}
