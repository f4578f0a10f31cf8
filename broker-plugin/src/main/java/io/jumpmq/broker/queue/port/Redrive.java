package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A request to move dead letters back to one queue in which they died, in the given order.
 *
 * @param reader the leader whose {@link QueueLeader#browse} returned the dead letters
 */
public record Redrive(QueueLeader reader, QueuePort target, List<Letter> letters) {
    /** A stored dead letter, and the message that is published to the target in its place. */
    public record Letter(LogListener.Stored stored, Message returned) {}

    /**
     * The result of a redrive, as positions in the dead-letter queue. Dead letters in neither set are still in that
     * queue.
     *
     * @param returned the dead letters that the target has accepted
     * @param missing the dead letters that were no longer ready messages
     * @param failure why the target did not accept the others; null if they were not sent
     */
    public record Result(
            Set<Long> returned, Set<Long> missing, @Nullable String failure) {}
}
