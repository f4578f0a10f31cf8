package io.jumpmq.session.amqp10;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.PublisherFlow;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Notifies connections when an alarm of this node begins or ends, so that idle ones shut their windows before their clients publish.
 * Each loop polls once for all its connections, and only while it has any.
 */
final class AlarmWatch {
    /** Each set is used by its loop alone. */
    private final Map<Loop, Set<Runnable>> listeners = new ConcurrentHashMap<>();

    /** On the connection's loop. */
    void add(ConnectionContext context, Runnable listener) {
        listeners
                .computeIfAbsent(context.loop(), loop -> {
                    new Poll(loop, context.broker()).schedule();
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

    private final class Poll implements Runnable {
        private final Loop loop;
        private final Broker broker;
        private boolean alarm;

        Poll(Loop loop, Broker broker) {
            this.loop = loop;
            this.broker = broker;
        }

        void schedule() {
            loop.schedule(this, PublisherFlow.CONGESTED_MILLIS);
        }

        @Override
        public void run() {
            Set<Runnable> ofLoop = listeners.getOrDefault(loop, Set.of());
            if (ofLoop.isEmpty()) {
                listeners.remove(loop);
                return;
            }
            schedule();
            if (alarm != broker.backpressure().congestion().isAlarm()) {
                alarm = !alarm;
                List.copyOf(ofLoop).forEach(Runnable::run);
            }
        }
    }
}
