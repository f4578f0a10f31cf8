package io.jumpmq.broker.queue.forward;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.broker.queue.RecordingTarget;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Route;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import io.jumpmq.simulation.SimulatedClient;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the internal header that records which destination queues have already confirmed a dead letter or delayed
 * message.
 */
class ForwardReceiptsTest {
    private final RecordingTarget target = new RecordingTarget(sent -> {});

    static List<MessageFormat> formats() {
        return List.of(BasicFormat.INSTANCE, Amqp10Format.INSTANCE);
    }

    @ParameterizedTest
    @MethodSource("formats")
    void theHeaderIsIgnoredWhenCopiedToAnotherMessageAndIsNotForwarded(MessageFormat format) {
        Message message = format.message("", new byte[0], SimulatedClient.PERSISTENT, new byte[1]);
        QueueEntry entry = new QueueEntry(message, 17, QueueEntry.NEVER, 0);
        QueueEntry other = new QueueEntry(message, 1, QueueEntry.NEVER, 0);
        entry.annotate(ForwardReceipts.with(entry, List.of(target)));
        other.annotate(entry.message().header());

        Route remaining = ForwardReceipts.remaining(entry, target.route(entry));
        assertThat(remaining.targets()).isEmpty();
        assertThat(remaining.message().header().header(ForwardReceipts.HEADER)).isNull();
        assertThat(ForwardReceipts.remaining(other, target.route(other)).targets())
                .containsExactly(target);
    }
}
