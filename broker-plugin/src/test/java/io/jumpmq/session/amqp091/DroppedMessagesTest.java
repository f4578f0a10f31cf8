package io.jumpmq.session.amqp091;

import static io.jumpmq.session.amqp091.ScriptedClient.content;
import static io.jumpmq.session.amqp091.ScriptedClient.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.jumpmq.metrics.DropReason;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Each way in which the broker discards a message is counted once, under its reason. */
class DroppedMessagesTest {
    private static final String GET = "> 1 basic.get queue=q\n" + content("basic.get-ok");
    private static final String TO_Q = publish("routing-key=q");

    private final TwoNodes nodes = new TwoNodes();
    private final ScriptedClient client = new ScriptedClient(nodes.near);

    private void assertDropped(Map<DropReason, Long> expected) {
        Map<DropReason, Long> dropped = new EnumMap<>(DropReason.class);
        for (DropReason reason : DropReason.values()) {
            long total = nodes.near.broker().counters().drops().total(reason)
                    + nodes.far.broker().counters().drops().total(reason);
            if (total > 0) {
                dropped.put(reason, total);
            }
        }
        assertThat(dropped).isEqualTo(expected);
        assertThat(nodes.failures()).isEmpty();
    }

    private static String declare(String queue, String arguments) {
        return "> 1 queue.declare queue=" + queue + " durable=true arguments={" + arguments
                + "}\n< 1 queue.declare-ok\n";
    }

    private static String deadLettersTo(String queue) {
        return declare(
                "q", "x-message-ttl: 0, x-dead-letter-exchange: \"\", x-dead-letter-routing-key: \"" + queue + "\"");
    }

    static Stream<Arguments> drops() {
        String full = "x-max-length: 0, x-overflow: \"reject-publish\"";
        return Stream.of(
                arguments(DropReason.UNROUTABLE, TO_Q),
                arguments(DropReason.REPLY_UNDELIVERABLE, publish("routing-key=amq.rabbitmq.reply-to.gone")),
                arguments(DropReason.EXPIRED, declare("q", "x-message-ttl: 500") + TO_Q + "@ +1s"),
                arguments(DropReason.MAXLEN, declare("q", "x-max-length: 1") + TO_Q + TO_Q),
                arguments(DropReason.MAXLEN, declare("q", full) + TO_Q),
                arguments(DropReason.MAXLEN, declare("q", full) + publish("routing-key=q mandatory=true")),
                arguments(DropReason.REJECTED, declare("q", "") + TO_Q + GET + "> 1 basic.reject delivery-tag=1"),
                arguments(
                        DropReason.DELIVERY_LIMIT,
                        declare("q", "x-queue-type: \"quorum\", x-delivery-limit: 0") + TO_Q + GET
                                + "> 1 basic.reject delivery-tag=1 requeue=true"),
                arguments(DropReason.PURGED, declare("q", "") + TO_Q + "> 1 queue.purge queue=q\n< 1 queue.purge-ok"),
                arguments(
                        DropReason.QUEUE_DELETED,
                        declare("q", "") + TO_Q + GET + "> 1 queue.delete queue=q\n< 1 queue.delete-ok"),
                arguments(DropReason.DEAD_LETTER_UNROUTABLE, deadLettersTo("missing") + TO_Q),
                arguments(DropReason.DEAD_LETTER_UNROUTABLE, deadLettersTo("q") + TO_Q),
                arguments(DropReason.DEAD_LETTER_REFUSED, declare("full", full) + deadLettersTo("full") + TO_Q));
    }

    @ParameterizedTest
    @MethodSource("drops")
    void aDropIsCountedOnce(DropReason reason, String script) {
        client.play(script);
        assertDropped(Map.of(reason, 1L));
    }

    @Test
    void returnedNackedAndDeadLetteredMessagesDoNotCountAsDropped() {
        client.confirming()
                .play(publish("routing-key=none mandatory=true") + content("basic.return") + "< 1 basic.ack");
        client.play(deadLettersTo("far") + TO_Q + "< 1 basic.ack");
        nodes.stall();
        client.play(publish("routing-key=far"));
        nodes.cut();
        client.play("< 1 basic.nack");
        assertDropped(Map.of());
    }

    @Test
    void messagesForAnUnreachableNodeCountAsDroppedButDeadLettersAreKept() {
        client.play(deadLettersTo("far"));
        nodes.stall();
        client.play(publish("routing-key=far").repeat(2));
        nodes.cut();
        nodes.cut();
        client.play(publish("routing-key=far").repeat(3) + TO_Q);
        assertDropped(Map.of(DropReason.LINK_LOST, 2L, DropReason.UNREACHABLE, 3L));
        assertThat(nodes.near
                        .broker()
                        .catalog()
                        .vhost("/")
                        .queue("q")
                        .port()
                        .figures()
                        .dead())
                .isOne();
    }

    @Test
    void transientMessagesCountAsDroppedAtAShutdown() {
        client.play(declare("q", "")
                + TO_Q
                + publish("routing-key=near")
                + declare("kept", "x-queue-type: \"quorum\"")
                + publish("routing-key=kept"));
        assertThat(nodes.near.broker().queues().noteSeen()).hasSize(3);
        nodes.near.settle();
        assertDropped(Map.of(DropReason.SHUTDOWN, 2L));
    }

    @Test
    void aMessageForAQueueThatItsNodeHasDeletedCountsAsDropped() {
        nodes.delete("far", nodes.far);
        client.play(publish("routing-key=far"));
        nodes.delete("far", nodes.near);
        nodes.near.settle();
        assertDropped(Map.of(DropReason.QUEUE_DELETED, 1L));
    }
}
