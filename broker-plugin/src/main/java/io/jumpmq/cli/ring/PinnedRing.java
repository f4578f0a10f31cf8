package io.jumpmq.cli.ring;

import io.jumpmq.ring.RingState;
import java.util.Map;
import java.util.TreeMap;

/**
 * A ring with its pins, as a ring file has it.
 *
 * @param pins the pinned weights, by {@link RingFile} name
 */
record PinnedRing(RingState<String> state, Map<String, Integer> pins) {
    static PinnedRing withoutPins(RingState<String> state) {
        return new PinnedRing(state, Map.of());
    }

    /**
     * The pins after an operator has set weights. A pinned destination stays pinned, at its new weight.
     *
     * @param pinsThem whether these weights are pinned too
     */
    Map<String, Integer> pinsAfter(Map<String, Integer> weights, boolean pinsThem) {
        Map<String, Integer> after = new TreeMap<>(pins);
        weights.forEach(pinsThem ? after::put : after::replace);
        return after;
    }
}
