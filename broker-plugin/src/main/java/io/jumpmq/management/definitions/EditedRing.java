package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A file's ring, after the file's bindings have been applied to it as ordinary binds. The import restores the result in
 * one step, so that no message is routed by the written ring.
 */
final class EditedRing {
    private final RingChange<ObjectName> change;

    /**
     * Applies the weights in their order.
     *
     * @param weights 0 takes a destination off the ring
     * @throws HttpError if the ring would exceed its limits
     */
    EditedRing(RingState<ObjectName> written, Map<ObjectName, Integer> weights) {
        Ring<ObjectName> ring = new Ring<>(written);
        try {
            weights.forEach((destination, weight) -> {
                if (weight == 0) {
                    ring.remove(destination);
                } else {
                    ring.bind(destination, weight);
                }
            });
        } catch (IllegalArgumentException e) {
            throw HttpError.badRequest(String.valueOf(e.getMessage()));
        }
        this.change = new RingChange<>(written, ring.state());
    }

    /** The ring that a valid bucket array describes. */
    static RingState<ObjectName> stateOf(String vhost, Command.RingArray array) {
        return RingState.of(
                array.algorithm(),
                array.epoch(),
                array.runs().stream()
                        .map(run -> new RingState.Run<>(ObjectName.of(vhost, run), run.weight()))
                        .toList());
    }

    /** From the written ring to the edited one. */
    RingChange<ObjectName> change() {
        return change;
    }

    Command.RingArray array() {
        RingState<ObjectName> state = change.after();
        List<Command.Weight> runs = new ArrayList<>();
        state.forEachRun((owner, length) -> runs.add(new Command.Weight(owner.kind(), owner.name(), length)));
        return new Command.RingArray(state.algorithm(), state.epoch(), runs);
    }
}
