package io.jumpmq.session.amqp10;

import io.jumpmq.broker.queue.port.QueuePort;
import org.apache.qpid.proton.engine.Sender;

/**
 * The credit of a link that delivers. What the client has given is in three places: with the queue, which may use it at any time;
 * with deliveries that wait to be written; and with proton, which counts both of these until they are sent. So none is ever sent
 * beyond it. Belongs to its connection's loop.
 */
final class LinkCredit {
    /** Tells the queue: {@link QueuePort#credit}. */
    interface Output {
        void credit(int count, boolean drain);
    }

    private final Sender link;
    private final Output queue;

    /** With the queue: neither used by a delivery nor returned. */
    private int granted;

    /** Deliveries that came and were not given to proton. */
    private int waiting;

    /** Whether the queue was told to return what it cannot use, and has not answered. */
    private boolean recalled;

    /** Delivered, and not told to the queue as written. In bytes. */
    private int windowBytes;

    /** Whether the queue may have stopped for its window since it was told to drain, and not for want of messages. */
    private boolean heldUp;

    LinkCredit(Sender link, Output queue) {
        this.link = link;
        this.queue = queue;
    }

    /** The client has said how much it gives, and whether it wants back what cannot be used. */
    void update() {
        int more = link.getCredit() - waiting - granted;
        boolean drain = link.getDrain();
        if (more > 0) {
            grant(more, drain);
        } else if (granted > 0 && !recalled && (drain || more < 0)) {
            grant(0, true);
        }
    }

    private void grant(int count, boolean drain) {
        granted += count;
        recalled = drain;
        heldUp = windowBytes >= QueuePort.WINDOW_BYTES;
        queue.credit(count, drain);
    }

    /** The queue has used one. */
    void delivered(int bytes) {
        granted--;
        waiting++;
        windowBytes += bytes;
        heldUp |= windowBytes >= QueuePort.WINDOW_BYTES;
        recalled &= granted > 0;
    }

    /** A delivery was given to proton. */
    void wrote() {
        waiting--;
    }

    /** The queue was told that so much has left. */
    void told(int bytes) {
        windowBytes -= bytes;
    }

    /** The queue could not use so much. */
    void returned(int count) {
        granted -= count;
        recalled = false;
        if (!link.getDrain()) {
            update();
        }
    }

    /**
     * Gives back to the client what it wants back, once nothing can use it any more: to be asked when proton has written what it
     * may, as it would give back what its deliveries need, too.
     *
     * @return whether nothing is left to give back
     */
    boolean drained() {
        if (!link.getDrain() || (link.getCredit() <= 0 && link.getQueued() == 0)) {
            return true;
        } else if (granted > 0 || waiting > 0 || link.getQueued() > 0) {
            return false;
        } else if (heldUp) {
            grant(link.getCredit(), true); // There may be more now.
            return false;
        }
        link.drained();
        return true;
    }
}
