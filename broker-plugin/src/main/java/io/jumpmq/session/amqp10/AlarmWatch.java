package io.jumpmq.session.amqp10;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.runtime.Backpressure;
import io.jumpmq.session.ConnectionContext;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Notifies connections when an alarm of this node begins or ends, so that idle ones shut their windows before their clients publish.
 * Each loop is woken once for all its connections.
 */
final class AlarmWatch {
    /** Each set is used by its loop alone. */
    private final Map<Loop, Set<Runnable>> listeners = new ConcurrentHashMap<>();

    /** On the connection's loop. */
    void add(ConnectionContext context, Runnable listener) {
        listeners
                .computeIfAbsent(context.loop(), loop -> {
                    new Watch(loop, context.broker().backpressure()).await();
                    return new LinkedHashSet<>();
                })
                .add(listener);
    }

    /** On the connection's loop. */
    void remove(ConnectionContext context, Runnable listener) {
        Set<Runnable> ofLoop = listeners.get(context.loop());
        if (ofLoop != null) {
            ofLoop.remove(listener);
        }
    }

    private final class Watch implements Runnable {
        private final Loop loop;
        private final Backpressure backpressure;

        Watch(Loop loop, Backpressure backpressure) {
            this.loop = loop;
            this.backpressure = backpressure;
        }

        void await() {
            backpressure.alarmChanges().await(this);
        }

        /** Any thread. */
        @Override
        public void run() {
            loop.submit(Watch::notifyConnections, this);
        }

        private void notifyConnections() {
            await();
            List.copyOf(listeners.getOrDefault(loop, Set.of())).forEach(Runnable::run);
        }
    }
}
