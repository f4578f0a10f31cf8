package io.jumpmq.session.amqp10.message;

import static io.jumpmq.session.amqp10.message.TestMessages.NOW;
import static io.jumpmq.session.amqp10.message.TestMessages.annotations;
import static io.jumpmq.session.amqp10.message.TestMessages.basic;
import static io.jumpmq.session.amqp10.message.TestMessages.delivered;
import static io.jumpmq.session.amqp10.message.TestMessages.encoded;
import static io.jumpmq.session.amqp10.message.TestMessages.full;
import static io.jumpmq.session.amqp10.message.TestMessages.properties;
import static io.jumpmq.session.amqp10.message.TestMessages.published;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.value.FieldTable;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.junit.jupiter.api.Test;

/** The dead-letter history of a message in both protocols. */
@SuppressWarnings("JavaUtilDate") // Proton has no other timestamps.
class DeathTest {
    @Test
    void aDeadLetterKeepsItsBareMessageAndGetsADeathHistory() {
        byte[] came = encoded(full());
        Message dead = published(came);
        Message first = DeadLetter.of(dead, DeathReason.EXPIRED, "q1", "dlx", null, 0, NOW)
                .message();
        Message letter = DeadLetter.of(first, DeathReason.REJECTED, "q2", "dlx", "other", 0, NOW + 5_000)
                .message();
        assertThat(letter.header().expirationMillis()).isEqualTo(MessageHeader.NEVER);
        assertThat(letter.header().persistent()).isTrue();
        assertThat(letter.header().priority()).isEqualTo(3);
        assertThat(letter.body()).isSameAs(dead.body());

        org.apache.qpid.proton.message.Message theirs = delivered(letter);
        assertThat(theirs.getApplicationProperties().getValue()).isEqualTo(Map.of("color", "red"));
        assertThat(theirs.getGroupSequence()).isEqualTo(5);
        Map<String, Object> annotations = annotations(theirs);
        assertThat(annotations)
                .containsEntry("x-mine", 1)
                .containsEntry("x-first-death-queue", "q1")
                .containsEntry("x-first-death-reason", "expired")
                .containsEntry("x-first-death-exchange", "ex");
        Map<?, ?>[] deaths = (Map<?, ?>[]) annotations.get("x-opt-deaths");
        assertThat(deaths).hasSize(2);
        assertThat(deaths[0].get(Symbol.valueOf("queue"))).isEqualTo("q2");
        assertThat(deaths[0].get(Symbol.valueOf("last-time"))).isEqualTo(new Date(NOW + 5_000));
        assertThat(deaths[0].containsKey(Symbol.valueOf("ttl"))).isFalse();
        Map<Symbol, Object> second = new HashMap<>();
        deaths[1].forEach((key, value) -> second.put((Symbol) key, value));
        assertThat((String[]) second.remove(Symbol.valueOf("routing-keys"))).containsExactly("key");
        Date seconds = new Date(NOW / 1000 * 1000);
        assertThat(second)
                .isEqualTo(Map.of(
                        Symbol.valueOf("queue"),
                        "q1",
                        Symbol.valueOf("reason"),
                        Symbol.valueOf("expired"),
                        Symbol.valueOf("count"),
                        UnsignedLong.valueOf(1),
                        Symbol.valueOf("first-time"),
                        seconds,
                        Symbol.valueOf("last-time"),
                        seconds,
                        Symbol.valueOf("exchange"),
                        "ex",
                        Symbol.valueOf("ttl"),
                        UnsignedInteger.valueOf(20_000)));
    }

    @Test
    void theDeathHistoryIsTheSameInBothProtocols() {
        FieldTable death = FieldTable.of(Map.of(
                "count", 2L,
                "reason", "expired",
                "queue", "q",
                "time", Instant.ofEpochSecond(1_700_000_000),
                "exchange", "ex",
                "routing-keys", List.of("a", "b"),
                "original-expiration", "500"));
        Message died = basic(Map.of("x-death", List.of(death)));
        Message theirs = died.in(Amqp10Format.INSTANCE);
        assertThat(properties(theirs).headers()).isEqualTo(died.header().headers());
        // A queue in a message's death history is recognised in either format, until a client publishes the message
        // again.
        Message dead = DeadLetter.of(died, DeathReason.EXPIRED, "q", "x", null, 0, NOW)
                .message()
                .in(Amqp10Format.INSTANCE);
        DeadLetter twice = DeadLetter.of(dead, DeathReason.EXPIRED, "q2", "x", null, 0, NOW);
        assertThat(DeadLetter.of(twice.message(), DeathReason.EXPIRED, "q3", "x", null, 0, NOW)
                        .closesCycle("q"))
                .isTrue();
        assertThat(DeadLetter.of(DeadLetter.forClients(dead), DeathReason.EXPIRED, "q2", "x", null, 0, NOW)
                        .closesCycle("q"))
                .isFalse();
    }

    @Test
    void aDeadLetterRoutingKeyRemovesTheCcHeader() {
        Message dead = basic(Map.of("CC", List.of("copy"))).in(Amqp10Format.INSTANCE);
        assertThat(dead.headers()).containsOnlyKeys("CC");
        assertThat(DeadLetter.of(dead, DeathReason.EXPIRED, "q", "dlx", null, 0, NOW)
                        .message()
                        .headers())
                .containsKey("CC");
        assertThat(DeadLetter.of(dead, DeathReason.EXPIRED, "q", "dlx", "own", 0, NOW)
                        .message()
                        .headers())
                .doesNotContainKey("CC");
    }
}
