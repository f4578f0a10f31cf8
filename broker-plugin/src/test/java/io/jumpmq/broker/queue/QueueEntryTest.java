package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.session.amqp091.BasicFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QueueEntryTest {
    @ParameterizedTest
    @CsvSource({"1, 1", "2047, 2047", "2048, 4096", "4095, 4096", "4096, 8192"})
    void theMemoryCountedForALargeBodyIsRoundedUpToWholeGcRegions(int bodyKb, int countedKb) {
        Message message =
                new Message("", new byte[20], BasicFormat.INSTANCE.header(new byte[2]), new byte[bodyKb << 10]);
        QueueEntry entry = new QueueEntry(message, 1, QueueEntry.NEVER, 0);

        assertThat((entry.headerBytes() + entry.bodyBytes()) >> 10).isEqualTo(countedKb);
    }
}
