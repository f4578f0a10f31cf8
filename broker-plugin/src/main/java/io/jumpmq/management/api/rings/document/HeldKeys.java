package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.jumpmq.management.api.common.KeyFields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a ring's document about keys whose deliveries are stopped. In each entry, {@code key} is null unless the key is
 * printable text, and {@code hash} is null unless the ring's hash of its messages is known. A hidden entry has neither {@code hex}
 * nor {@code hash}, since a hash can confirm a guess.
 *
 * @param pausedKeys those that were left behind come first
 */
public record HeldKeys(List<PausedKey> pausedKeys, int pausedKeysOmitted) {
    /**
     * A key that an operator has paused in a queue.
     *
     * @param leftBehind whether the ring no longer routes the key to that queue
     * @param destinations where the ring sends the key now; if its hash is unknown, the destinations that lead to its queue
     */
    public record PausedKey(
            @Nullable String key,
            @Nullable String hex,
            @Nullable String hash,
            String queue,
            boolean leftBehind,
            List<String> destinations) {
        public PausedKey hidden() {
            return new PausedKey(KeyFields.HIDDEN, null, null, queue, leftBehind, destinations);
        }
    }

    /** Always empty. Clients may still read this field of the HTTP API. */
    @JsonProperty(value = "long_delays", access = JsonProperty.Access.READ_ONLY)
    public List<Object> longDelays() {
        return List.of();
    }
}
