package io.jumpmq.broker.queue.elastic.turns;

import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A tenant as it competes for the consumers: the cost of its messages, and its {@link Lane} at each owner. */
public abstract class TenantShare extends Tenant {
    /** The weight of one message in its average cost. It is high, so that calls which begin to time out soon cost their turns. */
    private static final double SMOOTHING = 1.0 / 8;

    private final Map<Owner, Lane> lanes = new LinkedHashMap<>(2);

    /** The lanes that wait until it may deliver again, in the order of their turns. */
    private final ArrayDeque<Lane> waiting = new ArrayDeque<>(0);

    private double cost = 1;
    private long deliveries;
    private @Nullable Owner lastReceiver;
    private boolean isRestrained;

    protected TenantShare(String name) {
        super(name);
    }

    Map<Owner, Lane> lanes() {
        return lanes;
    }

    ArrayDeque<Lane> waiting() {
        return waiting;
    }

    /** Whether ready messages wait until it may deliver again. A new message must not pass them. */
    public final boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /** The processing time of its messages, relative to the queue's average. */
    double cost() {
        return cost;
    }

    void measured(double messageCost) {
        cost += (messageCost - cost) * SMOOTHING;
    }

    void deliveredTo(Owner receiver) {
        deliveries++;
        lastReceiver = receiver;
    }

    long deliveries() {
        return deliveries;
    }

    @Nullable Owner lastReceiver() {
        return lastReceiver;
    }

    /** Whether a pause or a limit has lately held it back, so that its backlog is not lag. */
    public final boolean isRestrained() {
        return isRestrained;
    }

    /** Calls with true and false must alternate. */
    void setRestrained(boolean on) {
        isRestrained = on;
        lanes.forEach((owner, lane) -> owner.addReady(on ? -lane.ready() : lane.ready()));
        restraintChanged();
    }

    /** Called when the time has come at which it may deliver again. */
    protected void opens() {}
}
