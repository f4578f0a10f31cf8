package io.jumpmq.cluster;

import io.jumpmq.simulation.SimulatedNode;
import java.util.List;
import java.util.function.Consumer;

/** Shows the nodes of a {@link GoodDayStory} to its {@link SharedRing}. No node is ever lost, so every overlap is a failure. */
record GoodDayHost(GoodDayNodes nodes, Consumer<String> steps) implements SharedRingHost {
    @Override
    public long nowMillis() {
        return nodes.nowMillis();
    }

    @Override
    public void trace(String step) {
        steps.accept(step);
    }

    @Override
    public int nextConnectionId() {
        return nodes.nextConnectionId();
    }

    @Override
    public List<SimulatedNode> accepting() {
        return nodes.running();
    }

    @Override
    public boolean isCalm() {
        return nodes.isWhole();
    }

    @Override
    public boolean wasLostSince(SimulatedNode node, long millis) {
        return false;
    }

    @Override
    public boolean isFromReplacedLeader(SimulatedNode node, String queue) {
        return false;
    }

    /** The clients act once a second. */
    @Override
    public long reactionMillis() {
        return 2_000;
    }
}
