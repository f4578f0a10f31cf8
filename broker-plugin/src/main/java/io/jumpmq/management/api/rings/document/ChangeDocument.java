package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes a change of a ring: the document of a preview. All shares are shares of all keys.
 *
 * @param movedMinimum the share that any method must move to reach the new weights
 * @param movedToDown the share that moves to destinations that are down
 * @param flows the largest first
 * @param flowsOmitted empty if all flows are listed
 */
public record ChangeDocument(
        RingHead before,
        RingHead after,
        double moved,
        double movedMinimum,
        double movedToDown,
        List<Command> commands,
        List<Flow> flows,
        Optional<Long> flowsOmitted,
        List<Destination> destinations,
        @JsonUnwrapped Forecast forecast,
        List<Pin> pins) {
    /** A {@code bind} or an {@code unbind}. */
    public record Command(String command, @JsonUnwrapped DestinationName name, int weight) {}

    /** The keys that move from one destination to another. A side is null if that ring is empty. */
    public record Flow(
            @Nullable String from,
            @Nullable String fromType,
            @Nullable String to,
            @Nullable String toType,
            double share) {}

    public record Destination(
            @JsonUnwrapped DestinationName name,
            @Nullable String node,
            String state,
            int weightBefore,
            int weightAfter,
            double shareBefore,
            double shareAfter) {}

    /** The preview of a minimal change. */
    public record Scaled(@JsonUnwrapped ChangeDocument change, Scaling minimal) {}

    /** The answer to a request that has changed the ring. */
    public record Applied(
            @JsonUnwrapped ChangeDocument change,
            @JsonUnwrapped Agreement agreement) {}
}
