package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.fence.Route;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.broker.transfer.QueueTarget;
import io.jumpmq.broker.transfer.SendHistory;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A {@link QueueTarget} publishes to a quorum queue whose leader changes. The test decides when each publish arrives. */
class QueueTargetHandOverTest extends ReplicationScenario implements QueueTarget.Sender {
    private final ArrayDeque<Publication> inFlight = new ArrayDeque<>();
    private final List<PublishOutcome> outcomes = new ArrayList<>();

    /** Stands between the target and the queue, and keeps each publish in {@link #inFlight}. */
    private final QueuePort delaying = (QueuePort) Proxy.newProxyInstance(
            QueuePort.class.getClassLoader(),
            new Class<?>[] {QueuePort.class},
            (proxy, method, arguments) -> switch (method.getName()) {
                case "publish" -> inFlight.add((Publication) arguments[1]);
                case "name" -> "q";
                case "hashCode" -> 0;
                case "equals" -> Proxy.isProxyClass(arguments[0].getClass());
                default -> throw new AssertionError(method);
            });

    @Test
    void theNextLeaderRefusesAMessageThatFollowsOneWhichItsPredecessorRefused() throws IOException {
        start(3, Map.of("x-max-length-bytes", 500, "x-overflow", "reject-publish"));
        Broker broker = otherFollower.broker().broker();
        VirtualHost vhost = otherFollower.broker().vhost();
        Loop loop = broker.loops().get(0);
        QueuePort port = vhost.queue("q").port();
        QueueTarget target =
                new QueueTarget(loop, broker.catalog(), broker.queues().routes(), null, this);
        for (int bytes : List.of(1_000, 1)) {
            Message message =
                    BasicFormat.INSTANCE.message("", "q".getBytes(UTF_8), MessageProperties.NONE, new byte[bytes]);
            loop.submit(
                    delivery -> target.send(delivery, new RecordingAnswer()), new Delivery(message, bytes, 1, 0, 0, 0));
        }
        cluster.await("two publishes", () -> inFlight.size() == 2);

        loop.submit(large -> port.publish(loop, large), inFlight.remove());
        cluster.await("the first answer", () -> outcomes.size() == 1);
        handOver(follower);
        loop.submit(small -> port.publish(loop, small), inFlight.remove());
        cluster.await("the second answer", () -> outcomes.size() == 2);

        assertThat(outcomes)
                .as("the outcomes of the large message, and of the small one that would fit")
                .containsExactly(PublishOutcome.REFUSED, PublishOutcome.REFUSED);
    }

    @Override
    public QueueTarget.Routed route(Delivery delivery, boolean isFirst) {
        return new QueueTarget.Routed(delivery.message(), new Route.Target(delaying, null, RouteVersion.CURRENT));
    }

    @Override
    public void sending(Message message, QueuePort[] queues) {}

    private final class RecordingAnswer implements Transfer.Answer {
        private final SendHistory history = new SendHistory();

        @Override
        public void accepted() {
            outcomes.add(PublishOutcome.ACCEPTED);
        }

        @Override
        public void failed(PublishOutcome outcome, String reason) {
            outcomes.add(outcome);
        }

        @Override
        public SendHistory history() {
            return history;
        }
    }
}
