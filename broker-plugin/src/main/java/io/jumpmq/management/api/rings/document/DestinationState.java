package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A destination with its node, state and backlog. The counts are null for an exchange, and for a queue that is down.
 *
 * @param node null for an exchange
 * @param settleRate the messages per second that consumers acknowledge, or take without acknowledgement
 * @param replication the field of that name in the queue's own document
 */
public record DestinationState(
        @JsonUnwrapped DestinationName name,
        @Nullable String node,
        @Nullable String state,
        @Nullable Long messages,
        @Nullable Long messagesReady,
        @Nullable Long messagesUnacknowledged,
        @Nullable Long consumers,
        boolean pinned,
        double settleRate,
        long stuckKeys,
        @Nullable Map<String, @Nullable Object> replication) {
    /** A destination whose backlog has not been asked for. */
    public static DestinationState withoutBacklog(
            DestinationName name,
            @Nullable String node,
            @Nullable String state,
            @Nullable Long consumers,
            boolean pinned) {
        return new DestinationState(name, node, state, null, null, null, consumers, pinned, 0, 0, null);
    }

    public DestinationState unpinned() {
        return new DestinationState(
                name,
                node,
                state,
                messages,
                messagesReady,
                messagesUnacknowledged,
                consumers,
                false,
                settleRate,
                stuckKeys,
                replication);
    }

    /** The ready and unacknowledged messages; 0 if they are unknown. */
    public long backlog() {
        return messages == null ? 0 : messages;
    }

    /** Whether it is known to have no consumer. */
    public boolean lacksConsumers() {
        return consumers != null && consumers == 0;
    }
}
