package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stats.LinkFigures;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.cluster.link.Lane;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A client uses the queue "far" on another broker, over a link that can be cut. It sees no difference while the link is
 * up. When the link breaks, each of its pending requests is answered.
 */
class RemoteQueueTest {
    private final TwoNodes nodes = new TwoNodes();
    private final SteppedBroker near = nodes.near;
    private final SteppedPeer peer = new SteppedPeer(near);

    @AfterEach
    void nothingFailed() {
        assertThat(nodes.failures()).isEmpty();
    }

    private QueueFigures figures() {
        return nodes.queue("far").figures();
    }

    private void play(String script) throws IOException {
        new ScriptedConversation("script", peer).play(script.lines().toList());
    }

    private void open(String capabilities) throws IOException {
        play("""
                > open capabilities=%s
                > 1 channel.open
                < 1 channel.open-ok
                """.formatted(capabilities));
    }

    private void confirms() throws IOException {
        play("""
                > 1 confirm.select
                < 1 confirm.select-ok
                """);
    }

    private static String publish(String body) {
        return """
                > 1 basic.publish routing-key=far
                > 1 header size=%d
                > 1 body %s
                """.formatted(body.length(), body);
    }

    @Test
    void aRemoteQueueBehavesLikeALocalOne() throws IOException {
        open("cancels");
        confirms();
        play(publish("one") + "< 1 basic.ack delivery-tag=1");
        play(publish("two") + """
                < 1 basic.ack delivery-tag=2
                > 1 queue.declare queue=far passive=true
                < 1 queue.declare-ok queue=far message-count=2 consumer-count=0
                > 1 basic.qos prefetch-count=1
                < 1 basic.qos-ok
                > 1 basic.consume queue=far consumer-tag=c
                < 1 basic.consume-ok consumer-tag=c
                < 1 basic.deliver consumer-tag=c delivery-tag=1 redelivered=false routing-key=far
                < 1 header size=3
                < 1 body one
                > 1 basic.nack delivery-tag=1 requeue=true
                < 1 basic.deliver consumer-tag=c delivery-tag=2 redelivered=true
                < 1 header size=3
                < 1 body one
                > 1 basic.ack delivery-tag=2
                < 1 basic.deliver consumer-tag=c delivery-tag=3 redelivered=false
                < 1 header size=3
                < 1 body two
                > 1 basic.cancel consumer-tag=c
                < 1 basic.cancel-ok consumer-tag=c
                > 1 basic.reject delivery-tag=3
                """);
        assertThat(figures().ready() + figures().unacknowledged()).isZero();
        play(publish("three") + "< 1 basic.ack delivery-tag=3");
        play(publish("four") + """
                < 1 basic.ack delivery-tag=4
                > 1 basic.get queue=far
                < 1 basic.get-ok delivery-tag=4 message-count=1
                < 1 header size=5
                < 1 body three
                > 1 basic.ack delivery-tag=4
                > 1 queue.purge queue=far
                < 1 queue.purge-ok message-count=1
                > 1 basic.get queue=far
                < 1 basic.get-empty
                > 1 tx.select
                < 1 channel.close reply-code=406
                > 1 channel.close-ok
                """);
        assertThat(figures().counters().acknowledged()).isEqualTo(2);
        assertThat(nodes.openLanes()).isPositive();
    }

    @Test
    void aChannelsPrefetchLimitAppliesToARemoteQueue() throws IOException {
        open("cancels");
        play(publish("one"));
        play(publish("two"));
        play("""
                > 1 basic.qos prefetch-count=1 global=true
                < 1 basic.qos-ok
                > 1 basic.consume queue=far consumer-tag=c
                < 1 basic.consume-ok
                < 1 basic.deliver delivery-tag=1
                < 1 header
                < 1 body one
                > 1 basic.ack delivery-tag=1
                < 1 basic.deliver delivery-tag=2
                < 1 header
                < 1 body two
                """);
        assertThat(figures().unacknowledged()).isEqualTo(1);
    }

    @Test
    void aClosedChannelRequeuesItsDeliveries() throws IOException {
        open("cancels");
        play(publish("one"));
        play("""
                > 1 basic.consume queue=far consumer-tag=c
                < 1 basic.consume-ok
                < 1 basic.deliver delivery-tag=1
                < 1 header
                < 1 body one
                > 1 channel.close
                < 1 channel.close-ok
                """);
        assertThat(figures().ready()).isEqualTo(1);
        assertThat(figures().consumers()).isZero();
    }

    @Test
    void messagesInFlightAreNackedWhenTheLinkBreaks() throws IOException {
        open("cancels");
        confirms();
        nodes.stall();
        play(publish("lost") + publish("lost"));
        nodes.cut();
        play("""
                < 1 basic.nack delivery-tag=1
                < 1 basic.nack delivery-tag=2
                """);
        play(publish("refused") + "< 1 basic.nack delivery-tag=3");
        nodes.restore();
        play(publish("taken") + "< 1 basic.ack delivery-tag=4");
        assertThat(figures().ready()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMandatoryMessageForAnUnreachableQueueIsReturned(boolean confirmed) throws IOException {
        open("cancels");
        if (confirmed) {
            confirms();
        }
        nodes.cut();
        play("""
                > 1 basic.publish routing-key=far mandatory=true
                > 1 header size=2
                > 1 body hi
                < 1 basic.return reply-code=312 routing-key=far
                < 1 header size=2
                < 1 body hi
                """ + (confirmed ? "< 1 basic.nack delivery-tag=1" : ""));
    }

    @Test
    void aMandatoryMessageThatMayHaveArrivedIsNotReturned() throws IOException {
        open("cancels");
        confirms();
        nodes.stall();
        play(publish("hi").replace("routing-key=far", "routing-key=far mandatory=true"));
        nodes.cut();
        play("< 1 basic.nack delivery-tag=1");
    }

    private LinkFigures link() {
        return near.broker()
                .queues()
                .placement()
                .link(nodes.far.broker().incarnation().node());
    }

    @Test
    void linkStatisticsIncludeMessagesPublishedWithoutConfirms() throws IOException {
        open("cancels");
        play(publish("arrives"));
        near.advance(5_000);
        assertThat(link()).isEqualTo(LinkFigures.NONE);

        nodes.stall();
        play(publish("one") + publish("two"));
        near.advance(2_000);
        assertThat(link().unreceived().messages()).isEqualTo(2);
        assertThat(link().unreceived().bytes()).isPositive();
        assertThat(link().unreceived().millis()).isBetween(1_000L, 2_000L);

        nodes.cut();
        nodes.cut(); // Cut twice: a link that has been up for a while reconnects at once after the first cut.
        play(publish("dropped"));
        // Three messages count as dropped: the two that were in flight, and the one published after the cut.
        assertThat(link()).isEqualTo(new LinkFigures(QueueLag.NONE, QueueLag.NONE, 3));
    }

    @Test
    void aCommitFailsWhileTheLinkIsBroken() throws IOException {
        open("cancels");
        play("""
                > 1 tx.select
                < 1 tx.select-ok
                """);
        play(publish("a"));
        nodes.cut();
        play("""
                > 1 tx.commit
                < 1 channel.close reply-code=406 reply-text="PRECONDITION_FAILED - partial tx completion"
                """);
    }

    @Test
    void aBrokenLinkCancelsTheConsumerAndItsLateAcknowledgementsAreIgnored() throws IOException {
        open("cancels");
        play(publish("one"));
        play("""
                > 1 basic.consume queue=far consumer-tag=c
                < 1 basic.consume-ok consumer-tag=c
                < 1 basic.deliver delivery-tag=1
                < 1 header
                < 1 body one
                """);
        nodes.cut();
        play("< 1 basic.cancel consumer-tag=c nowait=true");
        assertThat(figures().ready()).isEqualTo(1);
        nodes.restore();
        play("""
                > 1 basic.consume queue=far consumer-tag=d
                < 1 basic.consume-ok consumer-tag=d
                < 1 basic.deliver consumer-tag=d delivery-tag=2 redelivered=true
                < 1 header
                < 1 body one
                > 1 basic.ack delivery-tag=1
                """);
        assertThat(figures().unacknowledged()).isEqualTo(1);
        play("> 1 basic.ack delivery-tag=2");
        assertThat(figures().unacknowledged()).isZero();
        assertThat(figures().counters().acknowledged()).isEqualTo(1);
    }

    @Test
    void aClientWithoutCancelNotificationsLosesItsChannel() throws IOException {
        open("refusals");
        play("""
                > 1 basic.consume queue=far consumer-tag=c
                < 1 basic.consume-ok consumer-tag=c
                """);
        nodes.cut();
        play("< 1 channel.close reply-code=404");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "basic.get queue=far",
                "basic.consume queue=far",
                "queue.declare queue=far passive=true",
                "queue.declare queue=far"
            })
    void aPendingRequestFailsWhenItsLinkBreaks(String question) throws IOException {
        open("cancels");
        nodes.stall();
        play("> 1 " + question);
        nodes.cut();
        play("< 1 channel.close reply-code=404 reply-text=\"NOT_FOUND - queue 'far' in vhost '/' cannot be reached: its"
                + " home node does not answer, or most of its replicas are down\"");
        play("""
                > 1 channel.close-ok
                > 2 channel.open
                < 2 channel.open-ok
                """);
        play("> 2 " + question + "\n< 2 channel.close reply-code=404");
    }

    /** From 404, a client would conclude that the queue is gone. */
    @ParameterizedTest
    @CsvSource({"queue.purge, purged", "queue.delete, deleted"})
    void aChangeOfAnUnreachableQueueSaysWhetherItMayHaveTakenEffect(String method, String change) throws IOException {
        String refusal = "channel.close reply-code=406 reply-text=\"PRECONDITION_FAILED - ";
        String cause = "cannot be reached: its home node does not answer, or most of its replicas are down";
        open("cancels");
        play("> 1 basic.get queue=far\n< 1 basic.get-empty"); // Attaches this loop to the queue's leader.
        nodes.stall();
        play("> 1 " + method + " queue=far");
        nodes.cut();
        play("< 1 " + refusal + "outcome unknown: queue 'far' in vhost '/' may have been " + change + ", but now "
                + cause + "\"");
        play("""
                > 1 channel.close-ok
                > 2 channel.open
                < 2 channel.open-ok
                """);
        play("> 2 " + method + " queue=far\n< 2 " + refusal + "queue 'far' in vhost '/' was not " + change
                + ", because it " + cause + "; try again later\"");
    }

    @Test
    void aPendingCancelIsAnsweredWhenItsLinkBreaks() throws IOException {
        open("cancels");
        play("""
                > 1 basic.consume queue=far consumer-tag=c
                < 1 basic.consume-ok consumer-tag=c
                """);
        nodes.stall();
        play("> 1 basic.cancel consumer-tag=c");
        nodes.cut();
        play("< 1 basic.cancel-ok consumer-tag=c");
    }

    /**
     * A client gets declare-ok once its own node has applied the declaration. The queue's leader may apply it a moment
     * later, so a message can get there first.
     */
    @Test
    void aMessageThatArrivesBeforeItsQueueExistsWaitsWithoutDelayingOthers() throws IOException {
        open("cancels");
        confirms();
        nodes.apply("new", nodes.far, near);
        play(publish("early").replace("routing-key=far", "routing-key=new"));
        play(publish("behind") + "< 1 basic.ack delivery-tag=2 multiple=false");
        nodes.apply("new", nodes.far, nodes.far);
        near.advance(100);
        play("< 1 basic.ack delivery-tag=1");
        assertThat(nodes.far.vhost().requireQueue("new").port().figures().ready())
                .isEqualTo(1);
        assertThat(figures().ready()).isEqualTo(1);
    }

    @Test
    void aMessageIsNackedIfItsQueueNeverAppearsOnTheLeader() throws IOException {
        open("cancels");
        confirms();
        nodes.apply("new", nodes.far, near);
        play(publish("futile").replace("routing-key=far", "routing-key=new"));
        near.advance(3_000);
        play("< 1 basic.nack delivery-tag=1");
    }

    @Test
    void aMessageIsNackedIfItsQueueWasDeletedMeanwhile() throws IOException {
        open("cancels");
        confirms();
        nodes.delete("far", nodes.far);
        play(publish("late"));
        near.advance(100);
        nodes.delete("far", near);
        near.advance(100);
        play("< 1 basic.nack delivery-tag=1");
    }

    @Test
    void aMessageInFlightToSeveralQueuesCountsOnceTowardsMemory() {
        nodes.apply("other", nodes.far, nodes.far);
        nodes.apply("other", nodes.far, near);
        near.settle();
        Message message =
                new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[100_000]);
        long before = near.broker().memory().heldBytes();
        nodes.stall();
        Loop loop = near.broker().loops().get(0);
        loop.run(() -> List.of("far", "other")
                .forEach(name -> near.vhost().requireQueue(name).port().publish(loop, message)));
        near.settle();
        assertThat(near.broker().memory().heldBytes() - before).isEqualTo(message.footprint());
        nodes.goOn();
        assertThat(near.broker().memory().heldBytes()).isEqualTo(before);
    }

    @Test
    void aLargeMessageIsSentInParts() {
        byte[] body = new byte[5 * Lane.MAX_MESSAGE_BYTES / 2];
        new Random(1).nextBytes(body);
        OperatorChannel channel = new OperatorChannel(near.broker());
        Message message =
                new Message("", "far".getBytes(UTF_8), BasicFormat.INSTANCE.header(MessageProperties.NONE), body);
        var published = channel.publish(near.vhost(), near.vhost().requireExchange(""), message, "guest");
        near.settle();
        assertThat(published).isCompletedWithValue(true);
        assertThat(figures().readyBytes()).isEqualTo(body.length);
        var got = channel.get(near.vhost(), near.vhost().requireQueue("far"), 1, Settlement.ACK, "guest");
        near.settle();
        assertThat(got.join().get(0).message().body()).isEqualTo(body);
        assertThat(figures().counters().acknowledged()).isEqualTo(1);
    }

    @Test
    void aMessageRequeuedToARemoteQueueKeepsTheConsumersAnnotation() throws IOException {
        open("cancels");
        play(publish("one"));
        QueuePort port = near.vhost().requireQueue("far").port();
        Loop loop = near.loop();
        MessageProperties noted = MessageProperties.ofHeaders(FieldTable.of(Map.of("tried", 1)));
        loop.run(() -> port.get(loop, false, reply -> {
            Delivery delivery = Objects.requireNonNull(reply.orThrow("far").delivery());
            port.annotate(loop, delivery, BasicFormat.INSTANCE.header(noted));
            port.settle(loop, Settlement.REQUEUE, delivery);
        }));
        near.settle();
        var got = new OperatorChannel(near.broker())
                .get(near.vhost(), near.vhost().requireQueue("far"), 1, Settlement.ACK, "guest");
        near.settle();
        assertThat(got.join().get(0).message().header().properties()).isEqualTo(noted);
    }

    @Test
    void operatorsSeeARemoteQueuesStatisticsAndLag() throws IOException {
        open("cancels");
        confirms();
        play(publish("one") + "< 1 basic.ack delivery-tag=1");
        near.advance(2_000);
        QueuePort port = near.vhost().requireQueue("far").port();
        assertThat(port.figures().ready()).isEqualTo(1);
        assertThat(port.figures().counters().published()).isEqualTo(1);
        assertThat(port.lag()).isEqualTo(QueueLag.NONE);
        nodes.stall();
        play(publish("two"));
        near.advance(2_000);
        assertThat(port.lag().messages()).isEqualTo(1);
        assertThat(link().unflushed()).isEqualTo(port.lag());
        assertThat(port.lag().millis()).isBetween(1_000L, 2_000L);
        nodes.cut();
        assertThat(port.lag()).isEqualTo(QueueLag.NONE);
    }

    @Test
    void operatorRequestsFailWhenTheLinkIsBroken() {
        OperatorChannel channel = new OperatorChannel(near.broker());
        Message message = new Message(
                "", "far".getBytes(UTF_8), BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[3]);
        CompletableFuture<Boolean> published =
                channel.publish(near.vhost(), near.vhost().requireExchange(""), message, "guest");
        near.settle();
        assertThat(published).isCompletedWithValue(true);
        nodes.cut();
        CompletableFuture<Boolean> lost =
                channel.publish(near.vhost(), near.vhost().requireExchange(""), message, "guest");
        CompletableFuture<?> got =
                channel.get(near.vhost(), near.vhost().requireQueue("far"), 1, Settlement.ACK, "guest");
        CompletableFuture<?> purged = channel.purge(near.vhost().requireQueue("far"));
        near.settle();
        for (CompletableFuture<?> future : List.of(lost, got, purged)) {
            assertThat(future)
                    .failsWithin(Duration.ZERO)
                    .withThrowableThat()
                    .withCauseInstanceOf(QueueUnreachableException.class);
        }
        assertThat(channel.stat(List.of(near.vhost().requireQueue("far")))).isNotNull();
    }
}
