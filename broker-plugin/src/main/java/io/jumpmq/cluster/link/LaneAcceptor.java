package io.jumpmq.cluster.link;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import java.util.List;
import java.util.function.BiFunction;

/**
 * Accepts the lanes that other nodes open for a service.
 *
 * @param loops the peer selects one of them by its index
 * @param handlers creates the handler of a lane, on the selected loop
 */
public record LaneAcceptor(List<Loop> loops, BiFunction<Incarnation, Loop, LaneHandler> handlers) {
    Loop loop(int index) {
        return loops.get(index % loops.size());
    }

    LaneHandler accept(Incarnation peer, Loop loop) {
        return handlers.apply(peer, loop);
    }
}
