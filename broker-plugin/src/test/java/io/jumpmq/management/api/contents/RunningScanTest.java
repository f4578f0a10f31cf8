package io.jumpmq.management.api.contents;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.RunningPage;
import io.jumpmq.broker.queue.port.RunningPage.Running;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RunningScanTest {
    private static final Message MESSAGE =
            new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]);

    private static RunningPage page(int next, int slots, int... attempts) {
        List<Running> deliveries = IntStream.of(attempts)
                .mapToObj(attempt -> new Running(MESSAGE, attempt, attempt, Running.UNKNOWN, false, null, null))
                .toList();
        return new RunningPage(deliveries, next, slots, 0);
    }

    private static RunningScan scan(int limit, RunningPage... pages) {
        Iterator<RunningPage> unread = List.of(pages).iterator();
        return RunningScan.of(slot -> unread.next(), delivery -> true, limit);
    }

    @Test
    void itKeepsTheOldestAlsoWhenAttemptNumbersWrapAround() {
        RunningScan scan = scan(2, page(4, 8, 2, 1), page(8, 8, Integer.MAX_VALUE, 3));
        assertThat(scan.oldestFirst()).extracting(Running::attempt).containsExactly(Integer.MAX_VALUE, 1);
        assertThat(scan.total()).isEqualTo(4);
    }

    @Test
    void itStartsAgainWhenTheTableHasGrown() {
        RunningScan scan = scan(10, page(4, 8, 1, 2), page(16, 16, 2, 3), page(16, 16, 1, 2, 3));
        assertThat(scan.total()).isEqualTo(3);
    }
}
