package io.jumpmq.broker.runtime;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.flow.Signal;
import io.jumpmq.broker.flow.Throttle;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.HomeCongestion;
import io.jumpmq.broker.queue.port.QueuePort;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decides whether publishers must wait: for memory, for the store, for overloaded loops, or on a router for the cluster. Any thread. */
public final class Backpressure {
    /** Messages in flight to one loop above which publishers wait. */
    private static final int MAX_WAITING = 100_000;

    /** The limit on their bytes is half of the connections' memory, where they come from, but at least this. */
    private static final long MIN_WAITING_BYTES = 4 << 20;

    private final List<Loop> loops;
    private final MemoryBudget memory;
    private final MessageStore store;
    private final Supplier<Congestion> forwarding;
    private final long maxWaitingBytes;
    private final List<Throttle> throttles;

    /** @param forwarding see {@link #forwarding} */
    public Backpressure(List<Loop> loops, MemoryBudget memory, MessageStore store, Supplier<Congestion> forwarding) {
        this.forwarding = forwarding;
        this.loops = loops;
        this.memory = memory;
        this.store = store;
        this.maxWaitingBytes = Math.max(MIN_WAITING_BYTES, memory.connections().limitBytes() / 2);
        this.throttles = loops.stream().map(loop -> new Throttle()).toList();
        store.watchDiskAlarm(alarmChanges()::fire);
    }

    /** Fires when an alarm of this node begins or ends, or that of a follower of a queue that it leads. */
    public Signal alarmChanges() {
        return memory.alarmChanges();
    }

    /** What the publishers of a loop share while their queues are throttled. */
    public Throttle throttle(Loop loop) {
        return throttles.get(loop.index());
    }

    /** Why publishers must wait, if they must. */
    public Congestion congestion() {
        if (memory.isSpent()) {
            return Congestion.MEMORY;
        }
        Congestion stores = store.congestion();
        if (stores != Congestion.NONE) {
            return stores;
        }
        for (Loop loop : loops) {
            if (loop.backlog() > MAX_WAITING || loop.backlogBytes() > maxWaitingBytes) {
                return Congestion.BUSY;
            }
        }
        return forwarding();
    }

    /** Why this process can forward no more to other nodes. Only a router has such a limit. */
    public Congestion forwarding() {
        return forwarding.get();
    }

    /** Why a queue's node, this one or another, can take no more; null: it can. */
    public @Nullable HomeCongestion congestionAt(QueuePort queue) {
        if (!queue.isHere()) {
            return queue.congestion();
        }
        HomeCongestion here = HomeCongestion.of(congestion());
        return here == null ? queue.congestion() : here;
    }

    /** The resource alarms in effect on this node. */
    public Set<Congestion> alarms() {
        Set<Congestion> alarms = EnumSet.noneOf(Congestion.class);
        if (memory.isSpent()) {
            alarms.add(Congestion.MEMORY);
        }
        if (store.congestion().isAlarm()) {
            alarms.add(Congestion.DISK);
        }
        return alarms;
    }
}
