package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.session.amqp10.ActivityReceiver;
import io.jumpmq.simulation.EventCounts;
import io.jumpmq.simulation.SimulatedNode;
import java.util.ArrayList;
import java.util.List;

/** Two AMQP 1.0 receivers beside a {@link SharedRing}, on a queue of their own. Each must learn whether it is the active one. */
final class SharedRingReceivers {
    static final String QUEUE = SharedRing.NAME + ".receivers";
    static final String TAKEOVERS = "takeovers of which an AMQP 1.0 receiver learns";

    private record Attached(SimulatedNode node, ActivityReceiver receiver) {}

    private final SharedRingHost host;
    private final Dice dice;
    private final EventCounts counts;
    private final SpreadInvariants invariants;
    private final List<Attached> attached = new ArrayList<>();
    private long firstMillis;

    SharedRingReceivers(SharedRingHost host, Dice dice, EventCounts counts, SpreadInvariants invariants) {
        this.host = host;
        this.dice = dice;
        this.counts = counts;
        this.invariants = invariants;
    }

    void attach() {
        firstMillis = attached.isEmpty() ? host.nowMillis() : firstMillis;
        if (invariants.isSettled() && invariants.wasCalmSince(firstMillis)) {
            SimulatedNode node = dice.pick(host.accepting());
            attached.add(new Attached(node, new ActivityReceiver(node, host.nextConnectionId(), QUEUE)));
        }
    }

    void stopFirst() {
        if (canCheck()) {
            assertThat(attached.get(0).receiver.told()).containsExactly(true);
            assertThat(attached.get(1).receiver.told()).containsExactly(false);
            attached.get(0).receiver.hangUp();
        }
    }

    void stopSecond() {
        if (canCheck()) {
            assertThat(attached.get(1).receiver.told()).containsExactly(false, true);
            counts.add(TAKEOVERS);
        }
        host.accepting().forEach(this::leave);
    }

    private boolean canCheck() {
        return attached.size() == 2 && invariants.wasCalmSince(firstMillis);
    }

    /** Ends the connections to a node. */
    void leave(SimulatedNode node) {
        attached.stream().filter(one -> one.node == node).forEach(one -> one.receiver.hangUp());
        attached.removeIf(one -> one.node == node);
    }
}
