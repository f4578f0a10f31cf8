package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.MovePermit;
import io.jumpmq.management.Api;
import io.jumpmq.testing.Timeouts;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator moves messages through a router, or through a node that does not lead their queue. */
@Tag("slow")
class MoveThroughRouterTest extends RouterScenario {
    private static final String PATH = "queues/%2F/from/move";
    private static final String ONE = "{\"exchange\": \"\", \"routing_key\": \"to\", \"count\": 1}";

    @Test
    void theLeaderAdmitsOneMoveAtATime() throws Exception {
        Channel channel = channel(nodes.get(1));
        channel.queueDeclare("from", true, false, false, null);
        channel.queueDeclare("to", true, false, false, null);
        channel.basicPublish("", "from", null, new byte[] {1});
        channel.basicPublish("", "from", null, new byte[] {2});
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        List<Api> apis = List.of(Api.of(router), Api.of(node));
        apis.forEach(api -> await().until(() -> api.get("queues/%2F/to").status() == 200));

        Broker home = nodes.get(1).running().node().broker();
        QueueRecord queue = home.catalog().requireVhost("/").requireQueue("from");
        Loop loop = home.queues().loopOf(queue);
        CompletableFuture<MovePermit> running = new CompletableFuture<>();
        loop.submit(
                leader -> running.complete(leader.permitMove()),
                home.queues().localQueue(queue.site().id()));
        MovePermit permit = running.join();
        for (Api api : apis) {
            assertThat(api.post(PATH, ONE).expect(409).text()).contains("another move of queue 'from'");
        }

        loop.submit(MovePermit::release, permit);
        for (Api api : apis) {
            assertThat(api.post(PATH, ONE).expect(200).json().path("moved").asInt())
                    .isOne();
        }
        assertThat(drain(channel, "to"))
                .extracting(got -> (int) got.getBody()[0])
                .containsExactly(1, 2);
    }
}
