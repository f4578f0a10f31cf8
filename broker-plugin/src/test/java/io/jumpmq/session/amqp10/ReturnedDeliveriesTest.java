package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.Modified;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.transport.AmqpError;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Close;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.ErrorCondition;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.message.Message;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How the end of a link affects the failure counts and retry delays of its unsettled deliveries, in a queue with
 * delayed retry.
 */
class ReturnedDeliveriesTest {
    private static final String WORK = "work";
    private static final int LINK = 1;

    private Amqp10Conversation talk;
    private int connections = 1;

    /** Creates a queue with two messages. A message's first failure dead-letters it to the queue "q". */
    @BeforeEach
    void fill() throws IOException {
        talk = new Amqp10Conversation();
        FieldTable arguments = FieldTable.of(Map.of(
                "x-queue-type",
                "quorum",
                "x-delayed-retry-type",
                "all",
                "x-delayed-retry-min",
                600_000,
                "x-delivery-limit",
                0,
                "x-dead-letter-exchange",
                "",
                "x-dead-letter-routing-key",
                Amqp10Conversation.QUEUE));
        talk.administer(new Command.DeclareQueue(
                SimulatedNode.VHOST,
                WORK,
                true,
                false,
                false,
                arguments,
                talk.node.broker().operator()));
        talk.say(FrameClient.publisher(0, "/queues/" + WORK));
        talk.publish(0, Amqp10Conversation.EMPTY_MESSAGE);
        talk.publish(0, Amqp10Conversation.EMPTY_MESSAGE);
    }

    private Amqp10Conversation worker(Map<Symbol, Object> properties) {
        Amqp10Conversation worker = new Amqp10Conversation(talk.node, ++connections);
        Attach attach = FrameClient.consumer(LINK, WORK, false);
        attach.setProperties(properties);
        worker.say(attach);
        worker.grant(LINK, 10);
        return worker;
    }

    private static void end(Amqp10Conversation worker, String what, ErrorCondition error) {
        Detach detach = new Detach();
        detach.setHandle(UnsignedInteger.valueOf(LINK));
        detach.setError(error);
        End end = new End();
        end.setError(error);
        Close close = new Close();
        close.setError(error);
        worker.say(Map.of("link", detach, "session", end, "connection", close).get(what));
    }

    @ParameterizedTest
    @ValueSource(strings = {"link", "session", "connection"})
    void aLinkThatEndsWithoutAnErrorCountsNoFailure(String what) {
        end(worker(Map.of()), what, null);

        assertThat(worker(Map.of()).received())
                .extracting(Message::getDeliveryCount)
                .containsExactly(0L, 0L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"link", "session", "connection"})
    void aLinkThatEndsCountsAFailureOnlyDuringTheTrialOfAMessage(String what) {
        ErrorCondition error = new ErrorCondition(AmqpError.INTERNAL_ERROR, "crashed");
        end(worker(Map.of()), what, error);
        end(worker(Map.of()), what, null);
        Amqp10Conversation third = worker(Map.of());
        assertThat(third.received()).hasSize(1);
        third.settle(0, 0, Accepted.getInstance());
        assertThat(third.received()).hasSize(2);
        assertThat(talk.queue().ready()).isZero();

        end(third, what, error);
        assertThat(talk.queue().ready())
                .as("dead letters after a worker that may have stopped after one job")
                .isZero();
        end(worker(Map.of()), what, error);

        assertThat(talk.queue().ready()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"session", "connection"})
    void aTrialCountsNoFailureIfTheWorkerAlsoHadARedeliveredMessageOfAnotherQueue(String what) {
        talk.say(FrameClient.publisher(1, "/queues/" + Amqp10Conversation.QUEUE));
        talk.publish(1, Amqp10Conversation.EMPTY_MESSAGE);
        for (int start = 0; start < 3; start++) {
            Amqp10Conversation worker = worker(Map.of());
            worker.say(FrameClient.consumer(LINK + 1, Amqp10Conversation.QUEUE, false));
            worker.grant(LINK + 1, 10);
            end(worker, what, null);
        }

        assertThat(talk.queue().ready())
                .as("the other queue's message, and no dead letter")
                .isOne();
    }

    private static Modified retryAt(Object time) {
        Modified modified = new Modified();
        modified.setMessageAnnotations(Map.of(Symbol.valueOf("x-opt-delivery-time"), time));
        return modified;
    }

    @Test
    void aConsumerChoosesTheTimeOfOneRetry() {
        Amqp10Conversation worker = worker(Map.of());
        worker.settle(0, 0, retryAt(Date.from(Instant.ofEpochMilli(talk.node.nowMillis() + 30_500))));
        talk.node.advance(30_000);
        worker.pause();
        assertThat(worker.received()).hasSize(2);
        talk.node.advance(500);
        worker.pause();
        assertThat(worker.received()).hasSize(3);

        worker.settle(2, 2, Released.getInstance());
        talk.node.advance(590_000);
        worker.pause();
        assertThat(worker.received()).as("the next retry has the queue's delay").hasSize(3);
    }

    @Test
    void aTimeThatHasPassedLeavesTheQueuesDelay() {
        Amqp10Conversation worker = worker(Map.of());
        worker.settle(0, 0, retryAt(Date.from(Instant.ofEpochMilli(talk.node.nowMillis() - 1))));
        talk.node.advance(590_000);
        worker.pause();
        assertThat(worker.received()).hasSize(2);

        talk.node.advance(10_000);
        worker.pause();
        assertThat(worker.received()).hasSize(3);
    }

    @Test
    void anInvalidTimeForARetryIsIgnored() {
        Amqp10Conversation worker = worker(Map.of());
        worker.settle(0, 0, retryAt("soon"));
        talk.node.advance(590_000);
        worker.pause();
        assertThat(worker.received()).hasSize(2);

        talk.node.advance(10_000);
        worker.pause();
        assertThat(worker.received()).hasSize(3);
    }

    @Test
    void aConsumerBacksOff() {
        Amqp10Conversation worker = worker(Map.of());
        Modified modified = new Modified();
        modified.setMessageAnnotations(Map.of(Symbol.valueOf("x-opt-back-off"), 30_000));
        worker.settle(0, 0, modified);
        talk.node.advance(29_000);
        worker.pause();
        assertThat(worker.received()).hasSize(2);

        talk.node.advance(1_000);
        worker.pause();
        assertThat(worker.received()).hasSize(3);
    }

    @Test
    void theTypeElasticTakesBackOnlyTheLateDeliveryOfALinkThatStillSettles() {
        FieldTable arguments =
                FieldTable.of(Map.of("x-queue-type", "elastic", "x-bucket-prefetch", 0, "x-consumer-timeout", 10_000));
        talk.administer(new Command.DeclareQueue(
                SimulatedNode.VHOST,
                "keyed",
                true,
                false,
                false,
                arguments,
                talk.node.broker().operator()));
        Amqp10Conversation worker = new Amqp10Conversation(talk.node, ++connections);
        worker.say(FrameClient.publisher(0, "/queues/keyed"));
        worker.publish(0, Amqp10Conversation.EMPTY_MESSAGE);
        worker.publish(0, Amqp10Conversation.EMPTY_MESSAGE);
        worker.say(FrameClient.consumer(LINK, "keyed", false));
        worker.grant(LINK, 10);
        worker.settle(1, 1, Accepted.getInstance());

        talk.node.advance(10_100);
        worker.client.tick();
        worker.pause();
        assertThat(worker.last(Disposition.class).getState()).isInstanceOf(Released.class);
        worker.settle(0, 0, Accepted.getInstance());
        talk.node.advance(1_300);
        worker.pause();

        assertThat(worker.received()).extracting(Message::getDeliveryCount).containsExactly(0L, 0L, 1L);
    }

    @Test
    void aConsumerTimeoutSetOnTheLinkRequeuesItsDeliveriesWithoutCountingAFailure() {
        Amqp10Conversation worker =
                worker(Map.of(Symbol.valueOf("rabbitmq:consumer-timeout"), UnsignedInteger.valueOf(50)));
        worker.pause();
        worker.client.tick();
        worker.pause();

        assertThat(worker.last(Detach.class).getError().getDescription()).contains("within 50 ms");
        talk.node.advance(600_000);
        assertThat(worker(Map.of()).received())
                .extracting(Message::getDeliveryCount)
                .containsExactly(0L, 0L);
    }

    /**
     * A link is stopped when it has no credit. Before they release prefetched messages, Qpid JMS drains its link, and
     * other clients set the credit to zero.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReleaseAfterTheLinkWasStoppedStartsNoRetryDelay(boolean drains) {
        Amqp10Conversation worker = worker(Map.of());
        Flow stop = Amqp10Conversation.credit(Amqp10Conversation.window(2, 10_000), LINK, drains ? 10 : 2);
        stop.setDrain(drains);
        worker.say(stop);
        worker.settle(0, 1, Released.getInstance());
        end(worker, "link", null);

        assertThat(worker(Map.of()).received()).hasSize(2);
    }

    @Test
    void aReleaseThatArrivesWithTheDetachStartsNoRetryDelay() {
        Amqp10Conversation worker = worker(Map.of());
        Disposition release = new Disposition();
        release.setRole(Role.RECEIVER);
        release.setFirst(UnsignedInteger.ZERO);
        release.setLast(UnsignedInteger.ONE);
        release.setSettled(true);
        release.setState(Released.getInstance());
        Detach detach = new Detach();
        detach.setHandle(UnsignedInteger.valueOf(LINK));
        ByteBuf frames = Unpooled.buffer();
        for (Object body : List.of(release, detach)) {
            FrameCodec.get().write(frames, FrameCodec.AMQP, 0, body, null, Integer.MAX_VALUE, null);
        }
        worker.client.say(frames);
        worker.pause();

        assertThat(worker(Map.of()).received()).hasSize(2);
    }

    @Test
    void aReleaseOnARunningLinkStartsARetryDelayAndAFailureOnAStoppedLinkStillCounts() {
        Amqp10Conversation worker = worker(Map.of());
        worker.settle(0, 0, Released.getInstance());
        worker.grant(LINK, 2);
        Modified failed = new Modified();
        failed.setDeliveryFailed(true);
        worker.settle(1, 1, failed);
        end(worker, "link", null);

        assertThat(worker(Map.of()).received()).isEmpty();
        assertThat(talk.queue().ready()).isOne();
    }

    @Test
    void aReleasedMessageHasNoDeliveryCount() {
        Amqp10Conversation worker = worker(Map.of());
        worker.settle(0, 0, Released.getInstance());
        talk.node.advance(600_000);
        worker.pause();

        List<Message> received = worker.received();
        assertThat(received.get(2).getMessageAnnotations().getValue())
                .containsEntry(Symbol.valueOf("x-acquired-count"), 1L)
                .doesNotContainKey(Symbol.valueOf("x-delivery-count"));
    }

    @Test
    void inTheTypeElasticAnIdleTimeOutCountsAgainstTheDeliveryThatTheClientStoppedAt() {
        FieldTable arguments = FieldTable.of(Map.of("x-queue-type", "elastic"));
        talk.administer(new Command.DeclareQueue(
                SimulatedNode.VHOST,
                "jobs",
                true,
                false,
                false,
                arguments,
                talk.node.broker().operator()));
        talk.say(FrameClient.publisher(2, "/queues/jobs"));
        talk.publish(2, Amqp10Conversation.EMPTY_MESSAGE);
        talk.say(FrameClient.consumer(LINK, "jobs", false));
        talk.grant(LINK, 10);
        for (int second = 0; second < 130; second++) {
            talk.node.advance(1_000);
            talk.client.tick();
        }

        Amqp10Conversation next = new Amqp10Conversation(talk.node, ++connections);
        next.say(FrameClient.consumer(LINK, "jobs", false));
        next.grant(LINK, 10);
        talk.node.advance(10_000);
        next.pause();
        assertThat(next.received()).extracting(Message::getDeliveryCount).containsExactly(1L);
    }
}
