package io.jumpmq.broker;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.QueueReply;
import org.jspecify.annotations.Nullable;

/**
 * Delays a client's declaration of a {@linkplain QueueRecord#isTemporary temporary queue} that already exists on
 * another node, until that queue answers or is evicted (deleted because its node stays unreachable). The clients of a
 * failed node reconnect long before the eviction, and many of them treat a refused declaration as fatal.
 */
public final class EvictionWait {
    /**
     * Equal to the time that clients wait for a quorum queue's leader, and longer than an eviction takes by default.
     */
    private static final long TIMEOUT_MILLIS = 30_000;

    private static final long POLL_MILLIS = 100;

    private final Broker broker;
    private final QueueRecord queue;

    private EvictionWait(Broker broker, QueueRecord queue) {
        this.broker = broker;
        this.queue = queue;
    }

    /** The wait that must precede the declaration of a queue with this name; null if it needs none. */
    public static @Nullable EvictionWait before(Broker broker, VirtualHost vhost, String name) {
        QueueRecord queue = vhost.queue(name);
        return queue != null && queue.isTemporary() && !queue.port().isHere() ? new EvictionWait(broker, queue) : null;
    }

    /** Passes the declaration to {@code then} on this loop when the wait is over, also after a timeout. */
    public <D> void delay(Loop loop, D declaration, Receiver<D> then) {
        poll(loop, loop.nowMillis() + TIMEOUT_MILLIS, () -> then.receive(declaration));
    }

    private void poll(Loop loop, long deadlineMillis, Runnable then) {
        queue.port().stat(loop, reply -> {
            boolean isDecided = reply instanceof QueueReply.Answered<?> || queue.isDeleted();
            if (isDecided || broker.commands().isCutOff() || loop.nowMillis() >= deadlineMillis) {
                then.run();
            } else {
                loop.schedule(() -> poll(loop, deadlineMillis, then), POLL_MILLIS);
            }
        });
    }
}
