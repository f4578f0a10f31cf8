package io.jumpmq.broker.runtime;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.flow.Credits;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.flow.Signal;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.transfer.Pacing;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A node's flow control: its resource alarms, and the credit that each event loop has for publishing to queues. Any
 * thread may call it.
 */
public final class Backpressure {
    private final MemoryBudget memory;
    private final MessageStore store;
    private final Supplier<Congestion> forwarding;
    private final List<Credits> credits;

    /** @param forwarding supplies the result of {@link #forwarding} */
    public Backpressure(List<Loop> loops, MemoryBudget memory, MessageStore store, Supplier<Congestion> forwarding) {
        this.forwarding = forwarding;
        this.memory = memory;
        this.store = store;
        this.credits = loops.stream().map(Credits::new).toList();
        store.watchDiskAlarm(alarmChanges()::fire);
    }

    /** Fires when an alarm of this node, or any queue's {@link QueuePort#alarm}, may have changed. */
    public Signal alarmChanges() {
        return memory.alarmChanges();
    }

    public Credits credits(Loop loop) {
        return credits.get(loop.index());
    }

    /** Creates the flow control for one shovel or other transfer of messages that runs on this loop. */
    public Pacing pacing(Loop loop) {
        return new Pacing(loop, credits(loop), alarmChanges(), this::alarmFor);
    }

    void deleted(QueuePort queue) {
        credits.forEach(ofLoop -> ofLoop.forget(queue));
    }

    /**
     * Why this node cannot take more messages, if it cannot: because of its memory, its store or, on a router, its link
     * to the nodes.
     */
    public Congestion congestion() {
        if (memory.isSpent()) {
            return Congestion.MEMORY;
        }
        Congestion ofStore = store.congestion();
        return ofStore != Congestion.NONE ? ofStore : forwarding();
    }

    /**
     * The alarm that keeps this process from forwarding messages to other nodes, if any. Only a router has such an
     * alarm.
     */
    public Congestion forwarding() {
        return forwarding.get();
    }

    /** The alarm that forbids publishing to these queues now, or empty. */
    public String alarmFor(QueuePort... queues) {
        return alarmFor(queues, congestion());
    }

    /**
     * Returns the alarm that forbids publishing to these queues, or empty. {@code here} is this node's own congestion.
     * It counts only for queues on this node, and for a message that is routed to no queue.
     */
    public static String alarmFor(QueuePort[] queues, Congestion here) {
        for (QueuePort queue : queues) {
            String alarm = here.isAlarm() && queue.isHere() ? here.reason() : queue.alarm();
            if (!alarm.isEmpty()) {
                return alarm;
            }
        }
        return queues.length == 0 ? here.reason() : "";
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
