package io.jumpmq.session.amqp10;

import io.jumpmq.broker.queue.port.QueuePort;
import org.apache.qpid.proton.engine.Sender;

/**
 * Tracks the credit of a link that delivers messages. Proton reduces the link credit only when a delivery is sent.
 * Until then, some of that credit has already been passed on to the queue, and some belongs to deliveries that wait to
 * be written. This class subtracts both before it grants the queue more. Belongs to its connection's loop.
 */
final class LinkCredit {
    /** Passes credit to the queue; see {@link QueuePort#credit}. */
    interface Output {
        void credit(int count, boolean drain);
    }

    private final Sender link;
    private final Output queue;

    /** Credit that was granted to the queue, and has been neither used by a delivery nor returned. */
    private int granted;

    /** Deliveries that have arrived from the queue and have not been passed to Proton. */
    private int waiting;

    /** Whether the queue was asked to return unused credit and has not answered yet. */
    private boolean recalled;

    /** The bytes that the queue has delivered and that have not been reported to it as written. */
    private int windowBytes;

    /**
     * Whether the queue may have stopped delivering during a drain because too many bytes were in flight to this link,
     * and not because it was empty.
     */
    private boolean heldUp;

    LinkCredit(Sender link, Output queue) {
        this.link = link;
        this.queue = queue;
    }

    /** Passes the client's current credit and drain flag on to the queue. */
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

    /** Records that the queue has used one credit for a delivery of this size. */
    void delivered(int bytes) {
        granted--;
        waiting++;
        windowBytes += bytes;
        heldUp |= windowBytes >= QueuePort.WINDOW_BYTES;
        recalled &= granted > 0;
    }

    /** Records that a delivery was passed to Proton. */
    void wrote() {
        waiting--;
    }

    /** Records that these bytes were reported to the queue as written. */
    void told(int bytes) {
        windowBytes -= bytes;
    }

    /** Takes back credit that the queue could not use. */
    void returned(int count) {
        granted -= count;
        recalled = false;
        if (!link.getDrain()) {
            update();
        }
    }

    /**
     * Completes a drain once no delivery can use the remaining credit. Must be called after Proton has flushed, because
     * Proton would otherwise also drain the credit that its queued deliveries need.
     *
     * @return whether no drain is pending any more
     */
    boolean drained() {
        if (!link.getDrain() || (link.getCredit() <= 0 && link.getQueued() == 0)) {
            return true;
        } else if (granted > 0 || waiting > 0 || link.getQueued() > 0) {
            return false;
        } else if (heldUp) {
            grant(link.getCredit(), true); // The queue may have more messages to deliver.
            return false;
        }
        link.drained();
        return true;
    }
}
