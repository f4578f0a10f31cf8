package io.jumpmq.session;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.dedup.Exemption;
import io.jumpmq.broker.queue.dedup.MessageId;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.broker.runtime.Publisher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a connection's unsettled deliveries, on all its channels and links, to exempt republished messages from
 * deduplication. If the connection publishes a message with the id of one of these deliveries, that is a deliberate
 * copy, such as a retry, which must not be dropped even if it lacks the delivery's {@code CopyMark}. The {@link AckBarrier} also notes here which deliveries may have
 * lost their copy. Belongs to the connection's loop.
 *
 * <p>The deliveries are kept in a linked list. Their message ids are computed only once the connection publishes to a
 * queue that deduplicates.
 */
public final class HeldDeliveries {
    /**
     * The number of unsettled deliveries with each message id. Queues can be set to deduplicate by different message
     * fields, so there is one map for each such field ({@link IdSource}). A map is built when a publish first needs it.
     */
    private final Map<IdSource, Map<MessageId, Integer>> ids = new HashMap<>(0);

    private @Nullable Hold newest;

    /** The entry for one unsettled delivery. */
    public final class Hold {
        private final MessageHeader header;
        private @Nullable Hold older;
        private @Nullable Hold newer;
        private boolean mayHaveLostCopy;

        private Hold(MessageHeader header) {
            this.header = header;
        }

        /** Whether a publish without confirms was lost while this delivery was unsettled. */
        boolean mayHaveLostCopy() {
            return mayHaveLostCopy;
        }

        /** Removes the delivery, which was settled or has returned to its queue. Further calls have no effect. */
        public void release() {
            if (newer != null) {
                newer.older = older;
            } else if (newest == this) {
                newest = older;
            } else {
                return;
            }
            if (older != null) {
                older.newer = newer;
            }
            older = null;
            newer = null;
            count(-1);
        }

        private void count(int change) {
            if (!ids.isEmpty()) {
                ids.forEach((source, counts) -> count(source, counts, change));
            }
        }

        private void count(IdSource source, Map<MessageId, Integer> counts, int change) {
            MessageId id = MessageId.ofOriginal(header, source);
            if (id != null) {
                counts.merge(id, change, (before, added) -> before + added == 0 ? null : before + added);
            }
        }
    }

    /** Records a delivery that the client must settle. */
    public Hold add(Message message) {
        Hold hold = new Hold(message.header());
        hold.older = newest;
        if (newest != null) {
            newest.newer = hold;
        }
        newest = hold;
        hold.count(1);
        return hold;
    }

    /** Marks all unsettled deliveries, because the lost publish may have been a copy of any of them. */
    void publishLost() {
        // The deliveries before a marked one are marked already.
        for (Hold hold = newest; hold != null && !hold.mayHaveLostCopy; hold = hold.older) {
            hold.mayHaveLostCopy = true;
        }
    }

    /**
     * Returns the message to publish to these queues. It gets an {@link Exemption} from deduplication for each id that
     * it shares with an unsettled delivery.
     */
    public Message exemptIfCopy(Message message, Publisher publisher, QueuePort[] queues) {
        return newest == null ? message : exemptIfCopy(message, publisher.idSources(queues));
    }

    /**
     * As {@link #exemptIfCopy(Message, Publisher, QueuePort[])}, for a message that waits for a commit or for the end of
     * an alarm. By then it may have a route to any queue of the virtual host, and the delivery may be settled.
     */
    public Message exemptIfCopy(Message message, VirtualHost vhost) {
        return newest == null ? message : exemptIfCopy(message, vhost.idSources());
    }

    private Message exemptIfCopy(Message message, Set<IdSource> sources) {
        List<IdSource> shared = List.of();
        for (IdSource source : sources) {
            MessageId id = MessageId.of(message.header(), source);
            if (id != null && ids.computeIfAbsent(source, this::index).containsKey(id)) {
                shared = shared.isEmpty() ? new ArrayList<>() : shared;
                shared.add(source);
            }
        }
        return shared.isEmpty() ? message : Exemption.grant(message, shared);
    }

    private Map<MessageId, Integer> index(IdSource source) {
        Map<MessageId, Integer> counts = new HashMap<>();
        for (Hold hold = newest; hold != null; hold = hold.older) {
            hold.count(source, counts, 1);
        }
        return counts;
    }
}
