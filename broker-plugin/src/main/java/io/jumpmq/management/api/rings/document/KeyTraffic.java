package io.jumpmq.management.api.rings.document;

import io.jumpmq.management.api.common.KeyFields;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The part of a ring's document about the keys that it has routed.
 *
 * @param unansweredNodes the nodes and routers whose messages and keys are not counted
 * @param hotKeys the hottest first
 */
public record KeyTraffic(List<String> unansweredNodes, long distinctKeys, List<HotKey> hotKeys) {
    /**
     * A key with a large share of the messages.
     *
     * @param hash null if the key is hidden from the user
     * @param destination empty if the ring is empty, as is its type
     */
    public record HotKey(
            String key,
            @Nullable String hash,
            double share,
            Optional<String> destination,
            Optional<String> destinationType) {
        public Optional<DestinationName> destinationName() {
            return destination.flatMap(name -> destinationType.map(type -> new DestinationName(name, type)));
        }

        /** Also hides the hash, since a hash can confirm a guess. */
        public HotKey hidden() {
            return new HotKey(KeyFields.HIDDEN, null, share, destination, destinationType);
        }
    }
}
