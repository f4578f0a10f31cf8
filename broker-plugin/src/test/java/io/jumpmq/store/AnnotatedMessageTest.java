package io.jumpmq.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * An annotation that a consumer adds when it requeues a message survives a crash, and does not affect other messages.
 */
class AnnotatedMessageTest {
    private static final long NOW_MILLIS = 1_000_000;

    private final SplittableRandom random = new SplittableRandom(9);
    private SimulatedDisk catalog = new SimulatedDisk();
    private SimulatedDisk messages = new SimulatedDisk();
    private SimulatedNode node;

    AnnotatedMessageTest() throws Exception {
        node = start();
        var declared = node.broker()
                .commands()
                .administer(List.of(new Command.DeclareQueue(
                        SimulatedNode.VHOST,
                        "q",
                        true,
                        false,
                        false,
                        FieldTable.of(Map.of("x-queue-type", "quorum")),
                        TestIds.CLIENT)));
        node.settle();
        declared.join();
    }

    private SimulatedNode start() throws Exception {
        SimulatedNode started = SimulatedStore.node(catalog, messages, random.split(), NOW_MILLIS, Long.MAX_VALUE);
        started.settle();
        return started;
    }

    private static MessageHeader header(String said) {
        return BasicFormat.INSTANCE.header(MessageProperties.ofHeaders(FieldTable.of(Map.of("said", said))));
    }

    private QueuePort queue() {
        return node.vhost().requireQueue("q").port();
    }

    /** Runs an action on a client's loop. */
    private void tell(Consumer<Loop> what) {
        Loop loop = node.loops().get(0);
        loop.run(() -> what.accept(loop));
        node.settle();
    }

    private Delivery get() {
        List<Delivery> got = new ArrayList<>();
        tell(loop ->
                queue().get(loop, false, reply -> got.add(reply.orThrow("q").delivery())));
        return got.get(0);
    }

    private static String said(Delivery delivery) {
        return new String(delivery.message().body(), UTF_8) + " "
                + delivery.message().header().headers().get("said");
    }

    @Test
    void aRequeuedMessageKeepsItsAnnotationAfterACrash() throws Exception {
        for (String body : List.of("a", "b")) {
            tell(loop -> queue().publish(loop, new Message("", new byte[0], header("first"), body.getBytes(UTF_8))));
        }
        Delivery first = get();
        tell(loop -> {
            queue().annotate(loop, first, header("second"));
            queue().settle(loop, Settlement.REQUEUE, first);
            queue().annotate(loop, first, header("too late"));
        });
        node.advance(1_000);

        catalog = catalog.kill();
        messages = messages.kill();
        node = start();
        Delivery again = get();
        assertThat(said(again)).isEqualTo("a second");
        assertThat(again.deliveryCount()).isEqualTo(1);
        assertThat(said(get())).isEqualTo("b first");
        assertThat(queue().figures().ready()).isZero();
        assertThat(node.failures()).isEmpty();
    }
}
