package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Browsed dead letters that return to one queue, in their order.
 *
 * @param mayRefuse whether that queue may refuse one message and accept the next
 */
public record Redrive(QueuePort target, boolean mayRefuse, List<Letter> letters) {
    /** A dead letter, with the message that the target gets and that message's key. */
    public record Letter(LogListener.Stored stored, Message returned, ByteBuffer key) {}

    /**
     * The outcome of the dead letters, by their positions. All others are still in their queue.
     *
     * @param returned the letters that the target has accepted
     * @param missing the letters that were not ready
     * @param failure why the target did not accept the others; null if they were not sent
     */
    public record Result(
            Set<Long> returned, Set<Long> missing, @Nullable String failure) {}
}
