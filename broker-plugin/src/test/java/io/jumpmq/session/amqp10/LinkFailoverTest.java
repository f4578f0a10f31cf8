package io.jumpmq.session.amqp10;

import static io.jumpmq.cluster.ThreeBrokers.LEADER;
import static io.jumpmq.cluster.ThreeBrokers.STABLE;
import static io.jumpmq.cluster.ThreeBrokers.THIRD;
import static io.jumpmq.session.amqp10.Amqp10Conversation.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cluster.ThreeBrokers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.AmqpValue;
import org.apache.qpid.proton.amqp.messaging.Modified;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.message.Message;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Links stay attached, and their credit stays exact, while their queue's leader changes. */
class LinkFailoverTest {
    private static final int CONSUMER = 0;
    private static final int PUBLISHER = 1;

    private final List<Object> frames = new ArrayList<>();
    private ThreeBrokers cluster;
    private Amqp10Conversation session;

    @BeforeEach
    void startCluster() throws IOException {
        cluster = new ThreeBrokers();
    }

    private void attach() {
        session = new Amqp10Conversation(cluster.node(STABLE), 1);
        session.say(FrameClient.publisher(PUBLISHER, "/queues/" + QUEUE));
        session.say(FrameClient.consumer(CONSUMER, QUEUE, false));
        run(200);
    }

    private void run(long millis) {
        frames.addAll(session.heard(Object.class));
        cluster.run(millis);
        session.pause();
        frames.addAll(session.heard(Object.class));
        assertThat(frames).noneMatch(Detach.class::isInstance);
    }

    private void publish(int from, int to) {
        for (int i = from; i < to; i++) {
            session.publish(PUBLISHER, Amqp10Conversation.message(i, message -> message.setDurable(true)));
        }
        run(0);
    }

    private List<Object> bodies() {
        return session.received().stream()
                .map(message -> ((AmqpValue) message.getBody()).getValue())
                .toList();
    }

    @Test
    void theNextLeaderGetsOnlyTheUnusedCredit() {
        cluster.declareQuorum(QUEUE, Map.of());
        attach();
        session.grant(CONSUMER, 5);
        publish(0, 3);
        cluster.crash(LEADER);
        publish(3, 8);
        run(3_000);
        assertThat(bodies()).containsExactly(0, 1, 2, 3, 4);
        assertThat(frames)
                .filteredOn(Disposition.class::isInstance)
                .isNotEmpty()
                .allMatch(frame -> ((Disposition) frame).getState() instanceof Accepted);
        assertThat(session.queue().ready()).isEqualTo(3);

        session.settle(0, 4, Accepted.getInstance());
        session.grant(CONSUMER, 8);
        run(3_000);
        assertThat(bodies()).containsExactly(0, 1, 2, 3, 4, 5, 6, 7);
        assertThat(session.queue().unacknowledged()).isEqualTo(3);
    }

    /** The flow frames with {@code rabbitmq:active}, each as its handle, value, delivery count and link credit. */
    private List<String> activityFlows() {
        return frames.stream()
                .filter(frame -> frame instanceof Flow flow && flow.getProperties() != null)
                .map(Flow.class::cast)
                .map(flow -> flow.getHandle() + " " + flow.getProperties().get(Symbol.valueOf("rabbitmq:active")) + " "
                        + flow.getDeliveryCount() + " " + flow.getLinkCredit())
                .toList();
    }

    @Test
    void aReceiverLearnsWhetherItIsActiveAtItsAttachAndAtEachChangeButNotAgainFromANewLeader() {
        cluster.declareQuorum(QUEUE, Map.of("x-single-active-consumer", true));
        attach();
        session.grant(CONSUMER, 5);
        publish(0, 2);
        run(200);
        Attach preferred = FrameClient.consumer(2, QUEUE, false);
        preferred.setProperties(Map.of(Symbol.valueOf("rabbitmq:priority"), 1));
        session.say(preferred);
        run(200);
        assertThat(activityFlows()).containsExactly("1 true 0 0", "2 false 0 0");

        run(0);
        frames.clear();
        cluster.crash(LEADER);
        run(3_000);
        assertThat(activityFlows()).isEmpty();

        session.settle(0, 1, Accepted.getInstance());
        run(200);
        assertThat(activityFlows()).containsExactly("1 false 2 3", "2 true 0 0");
    }

    @Test
    void aReceiverOfAQueueWithoutASingleActiveConsumerLearnsNoActivity() {
        cluster.declareQuorum(QUEUE, Map.of());
        attach();

        assertThat(activityFlows()).isEmpty();
    }

    @Test
    void theNewLeaderCompletesADrainThatTheOldOneMissed() {
        cluster.declareQuorum(QUEUE, Map.of());
        attach();
        publish(0, 2);
        cluster.freeze(LEADER);
        Flow drain = Amqp10Conversation.credit(Amqp10Conversation.window(0, 10_000), CONSUMER, 5);
        drain.setDrain(true);
        session.say(drain);
        frames.clear();
        run(100);
        assertThat(frames).noneMatch(Flow.class::isInstance);
        cluster.crash(LEADER);
        run(3_000);
        assertThat(bodies()).containsExactly(0, 1);
        assertThat(frames).filteredOn(Flow.class::isInstance).anySatisfy(frame -> {
            assertThat(((Flow) frame).getDeliveryCount().intValue()).isEqualTo(5);
            assertThat(((Flow) frame).getLinkCredit().intValue()).isZero();
        });

        publish(2, 3);
        run(2_000);
        assertThat(session.queue().ready()).isOne();
    }

    @Test
    void annotationsSentDuringAFailoverReachTheNextConsumer() {
        cluster.declareQuorum(QUEUE, Map.of());
        attach();
        session.grant(CONSUMER, 2);
        publish(0, 1);
        run(200);
        cluster.crash(LEADER);
        cluster.run(20);
        Modified modified = new Modified();
        modified.setDeliveryFailed(true);
        modified.setMessageAnnotations(Map.of(Symbol.valueOf("x-reason"), "busy"));
        session.settle(0, 0, modified);
        run(3_000);

        Message again = session.received().get(1);
        assertThat(again.getMessageAnnotations().getValue()).containsEntry(Symbol.valueOf("x-reason"), "busy");
        assertThat(again.getDeliveryCount()).isOne();
    }

    @Test
    void aLinkFollowsAClassicQueueThatMoves() {
        cluster.declare(LEADER, QUEUE, false, Map.of());
        attach();
        session.grant(CONSUMER, 3);
        publish(0, 2);
        cluster.beginMove(QUEUE, THIRD);
        cluster.await("the move", () -> cluster.isLedBy(QUEUE, THIRD));
        publish(2, 5);
        session.settle(0, 1, Accepted.getInstance());
        run(3_000);
        assertThat(bodies()).containsExactly(0, 1, 2);
        assertThat(session.queue().ready()).isEqualTo(2);
        assertThat(session.queue().unacknowledged()).isOne();
    }
}
