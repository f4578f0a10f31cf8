package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.elastic;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.retry.PostponedCount;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The header {@code x-postponed-count} counts only the postponements in this queue. */
class PostponedCountTest {
    private static final String HEADER = "x-postponed-count";
    private static final Message PLAIN = ScriptedQueue.message("a");

    private static ScriptedQueue deliver(Rules rules, MessageHeader header) {
        ScriptedQueue test = new ScriptedQueue(rules);
        test.queue.publish(PLAIN.with(header), null, false, null, test.now);
        test.consume("c", 1);
        return test;
    }

    private static Object deliveredCount(ScriptedQueue test) {
        return test.delivery("a").message().header().brokerHeader(HEADER);
    }

    @Test
    void itBeginsAnewInAQueueWithRetriesAndRisesWithEachPostponement() {
        ScriptedQueue test = deliver(elastic(), PLAIN.header().with(HEADER, 7));
        assertThat(deliveredCount(test)).isNull();

        for (int count = 1; count <= 2; count++) {
            test.request(Verb.POSTPONE, "a", 1_000);
            test.awaitDelivery();

            assertThat(deliveredCount(test)).isEqualTo(count);
        }
    }

    @Test
    void aQueueWithoutRetriesPassesItOn() {
        assertThat(deliveredCount(deliver(Rules.plain(), PLAIN.header().with(HEADER, 7))))
                .isEqualTo(7);
    }

    @Test
    void aMessageThatOnlyMentionsTheNameIsNotRewritten() {
        MessageHeader header = PLAIN.header().with("note", HEADER);

        assertThat(deliver(elastic(), header).delivery("a").message().header()).isSameAs(header);
    }

    @ParameterizedTest
    @CsvSource({"-5, 1", "2147483647, 2147483647"})
    void itStaysAPositiveInteger(int before, int after) {
        assertThat(PostponedCount.raised(PLAIN.header().with(HEADER, before)).brokerHeader(HEADER))
                .isEqualTo(after);
    }
}
