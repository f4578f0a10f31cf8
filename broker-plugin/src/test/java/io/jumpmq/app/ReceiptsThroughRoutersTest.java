package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.Return;
import io.jumpmq.testing.Timeouts;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests by receipt, when the consumer, the queue's leader and the request are on different nodes and routers. */
@Tag("slow")
class ReceiptsThroughRoutersTest extends RouterScenario {
    private final List<Return> returned = new CopyOnWriteArrayList<>();

    private Channel fill(String queue) throws Exception {
        Channel channel = channel(node);
        channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", "elastic"));
        channel.basicPublish("", queue, null, new byte[0]);
        channel.waitForConfirmsOrDie(Timeouts.MILLIS);
        return channel;
    }

    private static GetResponse awaitJob(Channel worker, String queue) {
        return await().until(() -> worker.basicGet(queue, false), Objects::nonNull);
    }

    private boolean postpone(Channel channel, GetResponse job) throws Exception {
        channel.clearReturnListeners();
        channel.addReturnListener(returned::add);
        Map<String, Object> headers =
                Map.of("receipt", job.getProps().getHeaders().get("x-receipt"), "ms", 0);
        channel.basicPublish(
                "amq.delivery",
                "postpone",
                true,
                new AMQP.BasicProperties.Builder().headers(headers).build(),
                new byte[0]);
        return channel.waitForConfirms(Timeouts.MILLIS);
    }

    @Test
    void aRequestReachesItsDeliveryFromEveryNodeAndRouter() throws Exception {
        fill("everywhere");
        List<JumpMq> all = List.of(node, nodes.get(1), router, otherRouter);
        int postponed = 0;
        for (JumpMq consumersNode : all) {
            Channel worker = channel(consumersNode);
            await().ignoreExceptions().until(() -> channel(consumersNode).queueDeclarePassive("everywhere") != null);
            for (JumpMq sendersNode : all) {
                GetResponse job = awaitJob(worker, "everywhere");
                assertThat(job.getProps().getHeaders().getOrDefault("x-postponed-count", 0))
                        .isEqualTo(postponed++);
                assertThat(postpone(channel(sendersNode), job)).isTrue();
                assertThat(returned).isEmpty();
                worker.basicNack(job.getEnvelope().getDeliveryTag(), false, true);
            }
        }
    }

    @Test
    void anotherUsersRequestsChangeNothingAndAreAProblemThatOnlyTheyAndMonitorsSee() throws Exception {
        Channel worker = fill("foreign");
        for (String user : List.of("other", "bystander")) {
            api(node, "PUT", "users/" + user, "{\"password\":\"guest\",\"tags\":\"management\"}");
            api(node, "PUT", "permissions/%2F/" + user, "{\"configure\":\"\",\"write\":\".*\",\"read\":\".*\"}");
        }
        GetResponse job = awaitJob(worker, "foreign");
        Channel other = await().ignoreExceptions().until(() -> channel(router, "other"), Channel::isOpen);
        for (int i = 0; i < 3; i++) {
            assertThat(postpone(other, job)).isTrue();
        }

        assertThat(returned).hasSize(3).allMatch(one -> one.getReplyText().contains("another user"));
        assertThat(worker.basicGet("foreign", false)).isNull();
        assertThat(run("problems").out())
                .contains("(requests_refused)", "'r1' has refused 3 requests", "as the user that consumes")
                .contains("from the client 'other-worker', on the connection 127.0.0.1:");
        assertThat(run("problems", "--username=other").out()).contains("requests_refused");
        assertThat(run("problems", "--username=bystander").out())
                .doesNotContain("requests_refused")
                .contains("This user sees only");
        worker.basicAck(job.getEnvelope().getDeliveryTag(), false);
    }

    @Test
    void theReceiptOfARouterThatIsGoneIsAnsweredAndChangesNothing() throws Exception {
        Channel worker = fill("orphaned");
        GetResponse dead;
        try (JumpMq leaving = startRouter("r3")) {
            dead = awaitJob(channel(leaving), "orphaned");
        }
        GetResponse again = awaitJob(worker, "orphaned");

        postpone(worker, dead);
        assertThat(returned).hasSize(1);
        assertThat(worker.basicGet("orphaned", false)).isNull();
        worker.basicAck(again.getEnvelope().getDeliveryTag(), false);
    }
}
