package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change in the document of {@code /history}.
 *
 * @param at milliseconds since 1970
 * @param user empty if the broker made the change
 * @param moved the share of all keys that moved
 * @param lostOrder null if the order has been preserved so far
 */
public record HistoryEntry(
        long epoch,
        long at,
        String user,
        double moved,
        int bucketCount,
        List<Weight> changes,
        @Nullable OrderLoss lostOrder) {
    public record Weight(@JsonUnwrapped DestinationName name, int weightBefore, int weightAfter) {}
}
