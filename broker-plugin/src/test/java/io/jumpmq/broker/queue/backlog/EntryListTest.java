package io.jumpmq.broker.queue.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link EntryList}, the FIFO queue that holds a backlog in memory. */
class EntryListTest {
    private static final Message MESSAGE =
            BasicFormat.INSTANCE.message("", new byte[0], MessageProperties.NONE, new byte[0]);

    /**
     * The bursts of additions and removals grow, so that they begin and end both within one of the FIFO's linked chunks
     * and across several, for each chunk size.
     */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void keepsTheOrderOfADeque(long seed) {
        Random random = new Random(seed);
        EntryList line = new EntryList();
        ArrayDeque<QueueEntry> expected = new ArrayDeque<>();
        long position = 0;
        for (int longest = 1; longest <= 300; longest++) {
            for (int left = random.nextInt(longest + 1); left > 0; left--) {
                expected.add(QueueEntry.of(MESSAGE, position++, QueueEntry.NEVER, 0, null));
                line.append(expected.getLast());
            }
            List<QueueEntry> visited = new ArrayList<>();
            line.forEach(visited::add);
            assertThat(visited).as("seed %d", seed).isEqualTo(List.copyOf(expected));
            for (int left = random.nextInt(2 * longest); left > 0 && !expected.isEmpty(); left--) {
                assertThat(line.take()).as("seed %d", seed).isSameAs(expected.remove());
            }
            assertThat(line.isEmpty()).as("seed %d", seed).isEqualTo(expected.isEmpty());
        }
    }
}
