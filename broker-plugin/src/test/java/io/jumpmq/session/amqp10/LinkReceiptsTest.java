package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.security.Permission;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.Map;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.ApplicationProperties;
import org.apache.qpid.proton.amqp.messaging.MessageAnnotations;
import org.apache.qpid.proton.amqp.messaging.Modified;
import org.apache.qpid.proton.amqp.messaging.Rejected;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.DeliveryState;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Receipts and requests over AMQP 1.0. */
class LinkReceiptsTest {
    private static final Symbol RECEIPT = Symbol.valueOf("x-receipt");

    private Amqp10Conversation sender;
    private Amqp10Conversation worker;
    private int links;

    @BeforeEach
    void declare() throws IOException {
        sender = new Amqp10Conversation();
        worker = new Amqp10Conversation(sender.node, 2);
        declare("work", Map.of("x-queue-type", "elastic", "x-bucket-prefetch", 0, "x-consumer-timeout", 10_000));
    }

    private void declare(String queue, Map<String, Object> arguments) {
        sender.administer(new Command.DeclareQueue(
                SimulatedNode.VHOST,
                queue,
                true,
                false,
                false,
                FieldTable.of(arguments),
                sender.node.broker().operator()));
    }

    private void consume(String queue, int messages, Map<Symbol, Object> properties, Map<Symbol, Object> annotations) {
        sender.say(FrameClient.publisher(links, "/queues/" + queue));
        for (int i = 0; i < messages; i++) {
            sender.publish(
                    links,
                    Amqp10Conversation.message(
                            "job", message -> message.setMessageAnnotations(new MessageAnnotations(annotations))));
        }
        Attach attach = FrameClient.consumer(0, queue, false);
        attach.setProperties(properties);
        worker.say(attach);
        worker.grant(0, 10);
    }

    private Object annotation(int delivery, Symbol name) {
        return worker.received()
                .get(delivery)
                .getMessageAnnotations()
                .getValue()
                .get(name);
    }

    private DeliveryState request(String verb, Object receipt, Object millis) {
        send(verb, receipt, millis);
        return sender.last(Disposition.class).getState();
    }

    private void send(String verb, Object receipt, Object millis) {
        sender.say(FrameClient.publisher(++links, "/exchanges/amq.delivery/" + verb));
        sender.publish(
                links,
                Amqp10Conversation.message(
                        "",
                        message -> message.setApplicationProperties(
                                new ApplicationProperties(Map.of("receipt", receipt, "ms", millis)))));
    }

    /** Whether the worker's link has timed out by then. */
    private boolean hasTimedOutAfter(long millis) {
        sender.node.advance(millis);
        worker.client.tick();
        worker.pause();
        return !worker.heard(Detach.class).isEmpty();
    }

    @Test
    void anExtensionReplacesTheTimeoutAlsoOfThePrefetchedDeliveries() {
        consume("work", 2, Map.of(), Map.of());
        sender.administer(new Command.SetPermission(SimulatedNode.VHOST, "guest", Permission.of("^$", "^$", ".*")));
        assertThat(request("extend", annotation(0, RECEIPT), UnsignedLong.valueOf(60_000)))
                .isInstanceOf(Accepted.class);
        assertThat(hasTimedOutAfter(59_000)).isFalse();
        worker.settle(0, 0, Accepted.getInstance());
        assertThat(hasTimedOutAfter(9_000)).isFalse();
        assertThat(hasTimedOutAfter(2_000)).isTrue();
    }

    @Test
    void aDeliveryTimesOutWhenItsExtensionEnds() {
        consume("work", 1, Map.of(), Map.of());
        request("extend", annotation(0, RECEIPT), 2_000);
        assertThat(hasTimedOutAfter(1_000)).isFalse();
        assertThat(hasTimedOutAfter(1_000)).isTrue();
        assertThat(worker.last(Detach.class).getError().getDescription()).contains("2000 ms");
    }

    @Test
    void aPostponementEndsTheDeliveryAndItsOutcomeIsIgnored() {
        consume("work", 1, Map.of(), Map.of());
        assertThat(request("postpone", annotation(0, RECEIPT), 30_000)).isInstanceOf(Accepted.class);
        worker.settle(0, 0, Released.getInstance());
        assertThat(hasTimedOutAfter(29_000)).isFalse();
        assertThat(worker.received()).hasSize(1);
        assertThat(hasTimedOutAfter(1_000)).isFalse();
        assertThat(annotation(1, Symbol.valueOf("x-postponed-count"))).isEqualTo(1);
        assertThat(cause(request("postpone", annotation(0, RECEIPT), 0))).contains("already settled");
    }

    @ParameterizedTest
    @ValueSource(strings = {"extend", "postpone", "back-off"})
    void aRequestAfterAnExtensionIsAnsweredByTheQueue(String verb) {
        declare("other", Map.of("x-queue-type", "elastic")); // Unlike "work", it does not run on the connections' loop.
        consume("other", 1, Map.of(), Map.of());
        assertThat(request("extend", annotation(0, RECEIPT), 60_000)).isInstanceOf(Accepted.class);
        QueueRecord queue = sender.node.vhost().requireQueue("other");
        Loop queuesLoop = sender.node.broker().queues().loopOf(queue);
        sender.node.pause(queuesLoop, true);

        send(verb, annotation(0, RECEIPT), 60_000);
        assertThat(sender.heard(Disposition.class)).isEmpty();
        sender.node.broker().queues().localQueue(queue.id()).resign();
        sender.node.pause(queuesLoop, false);
        sender.pause();

        assertThat(cause(sender.last(Disposition.class).getState())).contains("the queue");
    }

    @Test
    void aRepeatedExtensionReplacesTheEarlierOne() {
        consume("work", 1, Map.of(), Map.of());
        request("extend", annotation(0, RECEIPT), 20_000);
        assertThat(hasTimedOutAfter(19_000)).isFalse();
        request("extend", annotation(0, RECEIPT), 30_000);
        assertThat(hasTimedOutAfter(29_000)).isFalse();
        assertThat(hasTimedOutAfter(1_000)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"extend", "postpone"})
    void aRequestShowsThatTheWorkerHasPassedAnEarlierDelivery(String verb) {
        consume("work", 2, Map.of(), Map.of());
        request(verb, annotation(1, RECEIPT), 60_000);

        assertThat(hasTimedOutAfter(11_000)).isFalse();
        assertThat(cause(request("extend", annotation(0, RECEIPT), 5))).contains("already settled");
    }

    @Test
    void aShortExtensionEndsAlthoughAnEarlierDeliveryHasALongOne() {
        consume("work", 2, Map.of(), Map.of());
        request("extend", annotation(0, RECEIPT), 60_000);
        request("extend", annotation(1, RECEIPT), 2_000);

        assertThat(hasTimedOutAfter(2_000)).isTrue();
    }

    @Test
    void aDeliveryThatWaitedForAnExtendedOneGetsItsWholeTimeoutAfterThePostponement() {
        Map<String, Object> retrying =
                Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 1_000, "x-consumer-timeout", 10_000);
        declare("plain", retrying);
        consume("plain", 2, Map.of(Symbol.valueOf("x-receipts"), true), Map.of());
        request("extend", annotation(0, RECEIPT), 60_000);
        assertThat(hasTimedOutAfter(30_000)).isFalse();

        request("postpone", annotation(0, RECEIPT), 60_000);

        assertThat(hasTimedOutAfter(9_000)).isFalse();
        assertThat(hasTimedOutAfter(2_000)).isTrue();
    }

    @Test
    void aQueueWithoutDelayedRetryRefusesAPostponementAndTheWorkerKeepsItsDelivery() {
        consume(Amqp10Conversation.QUEUE, 1, Map.of(Symbol.valueOf("x-receipts"), true), Map.of());

        assertThat(cause(request("postpone", annotation(0, RECEIPT), 0))).contains("need delayed retry");
        assertThat(request("extend", annotation(0, RECEIPT), 5_000)).isInstanceOf(Accepted.class);
    }

    @Test
    void aBackOffInAnOutcomeClosesTheLinkOfAQueueWithoutDelayedRetry() {
        consume(Amqp10Conversation.QUEUE, 1, Map.of(), Map.of());
        Modified outcome = new Modified();
        outcome.setMessageAnnotations(Map.of(Symbol.valueOf("x-opt-back-off"), 30_000));

        worker.settle(0, 0, outcome);

        assertThat(worker.last(Detach.class).getError().getDescription()).contains("'back-off' needs delayed retry");
        assertThat(worker.queue().ready()).isOne();
    }

    @Test
    void aRefusedRequestIsRejectedWithItsCause() {
        consume("work", 1, Map.of(), Map.of());
        Object receipt = annotation(0, RECEIPT);
        assertThat(cause(request("later", receipt, 5))).contains("extend, postpone or back-off");
        assertThat(cause(request("extend", receipt, 0))).contains("'ms'");
        assertThat(cause(request("extend", "none", 5))).contains("not a receipt");
        worker.detach(0, true);
        assertThat(cause(request("extend", receipt, 5))).contains("unknown");
        assertThat(sender.heard(Detach.class)).isEmpty();
    }

    private static String cause(DeliveryState outcome) {
        return ((Rejected) outcome).getError().getDescription();
    }

    @ParameterizedTest
    @CsvSource({"q, , false", "q, true, true", "work, , true", "work, false, false"})
    void aCopiedReceiptNeverReachesAConsumer(String queue, Boolean wants, boolean getsOne) {
        String copied = new Receipt(NodeId.of(1, 2), 3, 4).toString();
        consume(
                queue,
                1,
                wants == null ? Map.of() : Map.of(Symbol.valueOf("x-receipts"), wants),
                Map.of(RECEIPT, copied));
        assertThat(annotation(0, RECEIPT)).isNotEqualTo(copied);
        assertThat(annotation(0, RECEIPT) != null).isEqualTo(getsOne);
    }

    @Test
    void anApplicationsOwnAnnotationOfThatNameIsKept() {
        consume(Amqp10Conversation.QUEUE, 1, Map.of(), Map.of(RECEIPT, "invoice-17"));
        assertThat(annotation(0, RECEIPT)).isEqualTo("invoice-17");
    }
}
