package io.jumpmq.broker.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the journal of recently active queues, which periodic tasks (its <i>readers</i>) use to skip the idle ones. */
class QueueActivityTest {
    private static final List<Long> ALL = List.of(1L, 2L, 3L);

    private final QueueActivity activity = new QueueActivity();

    private static Set<Long> read(QueueActivity.Reader reader) {
        return reader.read(() -> ALL);
    }

    private QueueActivity.Reader currentReader() {
        QueueActivity.Reader reader = activity.newReader();
        assertThat(read(reader)).containsExactlyElementsOf(ALL);
        assertThat(read(reader)).containsExactlyElementsOf(ALL);
        return reader;
    }

    @Test
    void aQueueAppearsInEachReadersNextTwoReadsAfterItWasLastActive() {
        QueueActivity.Reader fast = currentReader();
        QueueActivity.Reader slow = currentReader();

        long entry = activity.note(2, QueueActivity.NO_ENTRY);
        assertThat(read(fast)).containsExactly(2L);
        activity.note(2, entry);

        for (QueueActivity.Reader reader : List.of(fast, slow)) {
            assertThat(read(reader)).containsExactly(2L);
            assertThat(read(reader)).containsExactly(2L);
            assertThat(read(reader)).isEmpty();
        }
    }

    @Test
    void aBusyQueueAddsOnlyOneJournalEntryBetweenTwoReads() {
        long entry = activity.note(2, QueueActivity.NO_ENTRY);

        assertThat(activity.note(2, entry)).isEqualTo(entry);
    }

    @Test
    void aReaderThatHasMissedEntriesVisitsAllQueues() {
        QueueActivity.Reader reader = currentReader();
        activity.add(1);
        for (int i = 0; i < QueueActivity.CAPACITY; i++) {
            activity.add(2);
        }

        assertThat(read(reader)).containsExactlyElementsOf(ALL);
    }
}
