package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.jumpmq.management.api.common.KeyFields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a change's document that estimates its effect on the ring's traffic.
 *
 * @param movedMessageShare null if there has been no traffic, or its hot keys are hidden from the user
 * @param strandedMessages the backlog of the queues that leave the ring without consumers
 * @param longestWait null unless an ordered ring would wait
 */
public record Forecast(
        @Nullable Double movedMessageShare,
        List<HotKey> movedHotKeys,
        List<PausedKey> movedPausedKeys,
        int movedPausedKeysOmitted,
        long strandedMessages,
        @JsonProperty("wait") @Nullable Wait longestWait,
        List<String> unansweredNodes,
        List<Warning> warnings) {

    /** A hot key that moves. A destination is null if that ring is empty. */
    public record HotKey(
            String key,
            double share,
            @Nullable String from,
            @Nullable String to) {
        public HotKey hidden() {
            return new HotKey(KeyFields.HIDDEN, share, from, to);
        }
    }

    /** One of the {@link HeldKeys#pausedKeys} that may move. That is not {@code certain} if its hash is unknown. */
    public record PausedKey(
            @Nullable String key,
            @Nullable String hex,
            String queue,
            boolean certain,
            @Nullable String to) {
        public PausedKey hidden() {
            return new PausedKey(KeyFields.HIDDEN, null, queue, certain, to);
        }
    }

    /** Always empty. Clients may still read this field of the HTTP API. */
    @JsonProperty(value = "moved_long_delays", access = JsonProperty.Access.READ_ONLY)
    public List<Object> movedLongDelays() {
        return List.of();
    }

    /**
     * The queue that loses keys and needs longest to settle its backlog.
     *
     * @param messages null if the queue is down
     * @param seconds null if the queue is down, settles nothing or has stuck keys
     * @param timeout the ring's timeout in milliseconds; 0 if it has none
     * @param withoutConsumers all queues that lose keys, and have a backlog and no consumer
     * @param description the estimate in words
     */
    public record Wait(
            String queue,
            @Nullable Long messages,
            @Nullable Double seconds,
            long timeout,
            List<String> withoutConsumers,
            String description) {}
}
