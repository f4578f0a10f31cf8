package io.jumpmq.transport.shovel;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Starts the successor of a source's consumer so that it gets the same share of the queue. On a queue with a single
 * active consumer, the successor needs a higher priority, or a waiting consumer would take over. On any other queue it
 * must not have one, or it would take the messages of the other consumers.
 *
 * <p>AMQP 0-9-1 does not tell these queues apart, so the successor first starts with the usual priority:
 *
 * <ul>
 * <li>If it receives a message while its predecessor still runs, the queue is shared, and it stays.
 * <li>If the queue has no other consumer, it is next in line, and stays.
 * <li>If it receives nothing although messages are ready, the queue has a single active consumer. So has a queue
 *     that does not count the successor: a quorum queue of RabbitMQ counts no waiting consumer.
 * <li>Otherwise the kind of queue remains unknown.
 * </ul>
 *
 * <p>Only the connection's writer thread may call its methods, apart from {@link #delivered}.
 */
final class Succession {
    /** How long a successor waits for its first message, in addition to two round trips. */
    private static final long DELIVERY_MILLIS = 250;

    /** Starts a consumer, and returns its tag. */
    interface Starter {
        String start(boolean hasPrecedence) throws IOException;
    }

    private enum Kind {
        UNKNOWN,
        SHARED,
        SINGLE_ACTIVE
    }

    private final String queue;
    private final boolean mayLookUp;

    /** The tags of the consumers that have received a message since the latest successor started. Guarded by this. */
    private final Set<String> served = new HashSet<>();

    private Kind kind = Kind.UNKNOWN;

    /** @param mayLookUp whether the user may ask for the queue's numbers of messages and consumers */
    Succession(String queue, boolean mayLookUp) {
        this.queue = queue;
        this.mayLookUp = mayLookUp;
    }

    /** Records a delivery to a consumer. */
    synchronized void delivered(String tag) {
        if (served.add(tag)) {
            notifyAll();
        }
    }

    /** Whether a successor should wait for a backlog, because only that reveals the priority that it needs. */
    boolean needsBacklog(Channel on) throws IOException {
        if (kind != Kind.UNKNOWN || !mayLookUp) {
            return false;
        }
        AMQP.Queue.DeclareOk counts = on.queueDeclarePassive(queue);
        return counts.getConsumerCount() > 1 && counts.getMessageCount() == 0;
    }

    /**
     * Starts a successor while its predecessor still runs, and returns its tag.
     *
     * @param isOptional whether to start none, and return an empty tag, if the kind of queue remains unknown. Otherwise
     *     the successor then gets precedence, because the loss of the active role would last
     */
    String start(Channel on, Starter starter, boolean isOptional) throws IOException {
        forgetDeliveries();
        if (kind != Kind.UNKNOWN) {
            return starter.start(kind == Kind.SINGLE_ACTIVE);
        }
        long startNanos = System.nanoTime();
        String tag = starter.start(false);
        long waitNanos = TimeUnit.MILLISECONDS.toNanos(DELIVERY_MILLIS) + 2 * (System.nanoTime() - startNanos);
        int consumers = mayLookUp ? on.queueDeclarePassive(queue).getConsumerCount() : Integer.MAX_VALUE;
        boolean isNextInLine = consumers == 2;
        if (awaitDelivery(tag, isNextInLine ? 0 : waitNanos)) {
            kind = Kind.SHARED;
            return tag;
        } else if (isNextInLine) {
            return tag;
        }
        boolean hasBacklog = mayLookUp && on.queueDeclarePassive(queue).getMessageCount() > 0;
        on.basicCancel(tag);
        if (awaitDelivery(tag, 0)) {
            kind = Kind.SHARED;
        } else if (hasBacklog || consumers == 1) {
            kind = Kind.SINGLE_ACTIVE;
        }
        return isOptional && mayLookUp && kind != Kind.SINGLE_ACTIVE ? "" : starter.start(kind != Kind.SHARED);
    }

    private synchronized void forgetDeliveries() {
        served.clear();
    }

    private synchronized boolean awaitDelivery(String tag, long nanos) throws InterruptedIOException {
        long endNanos = System.nanoTime() + nanos;
        try {
            for (long left = nanos; left > 0 && !served.contains(tag); left = endNanos - System.nanoTime()) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the shovel's thread was interrupted");
        }
        return served.contains(tag);
    }
}
