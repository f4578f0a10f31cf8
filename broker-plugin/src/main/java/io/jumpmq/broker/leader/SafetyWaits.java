package io.jumpmq.broker.leader;

import io.jumpmq.broker.queue.log.MessageLog;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * Defers actions, such as confirms, until a queue's earlier writes are safe. If the leader stops first, each action's
 * fallback runs instead. Use it only on the queue's loop.
 */
final class SafetyWaits {
    private final MessageLog log;

    /** The fallback of each waiting action, which runs if the leader stops first. The key is a sequence number. */
    private final Map<Long, Runnable> waiting = new LinkedHashMap<>(0);

    private long lastNumber;

    SafetyWaits(MessageLog log) {
        this.log = log;
    }

    /**
     * Runs {@code ifSafe} once all writes to the log so far are safe, or {@code ifAbandoned} if the leader ends first.
     */
    void add(Runnable ifSafe, Runnable ifAbandoned) {
        add(Runnable::run, ifSafe, ifAbandoned);
    }

    /** The same for the writes up to the time at which {@code written} runs its action. */
    void add(Executor written, Runnable ifSafe, Runnable ifAbandoned) {
        long number = ++lastNumber;
        waiting.put(number, ifAbandoned);
        written.execute(() -> log.whenSafe(() -> {
            if (waiting.remove(number) != null) {
                ifSafe.run();
            }
        }));
    }

    void abandon() {
        List<Runnable> all = List.copyOf(waiting.values());
        waiting.clear();
        all.forEach(Runnable::run);
    }
}
