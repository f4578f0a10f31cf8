package io.jumpmq.management.node;

import org.jspecify.annotations.Nullable;

/**
 * Whether a node serves clients. It serves none while it has a fault such as a stalled disk, is in maintenance mode, or
 * is paused because it is in a minority partition. These three causes are independent: ending one does not end another.
 * Thread-safe; readers never block.
 */
public final class Availability {
    /** Applies changes of availability to the node. */
    public interface Listener {
        /** Closes the client connections and refuses new ones. Must not block. */
        void pause(String reason);

        /** Accepts clients again. Must not block. */
        void resume();

        /**
         * Transfers the leadership of queues and of the catalog from this node to others. May block until that is done.
         */
        void handOver();
    }

    private volatile @Nullable Listener listener;
    private volatile boolean isDrained;
    private volatile boolean isInMinority;
    private volatile String fault = "";
    private volatile String hang = "";
    private String announced = "";

    /** Sets the listener. */
    public void listen(Listener told) {
        listener = told;
    }

    /**
     * Sets whether the node must pause because it reaches too few other nodes. Returns whether that changed the result
     * of {@link #whyNot}.
     */
    public synchronized boolean pauseInMinority(boolean pauses) {
        isInMinority = pauses;
        return announce();
    }

    /**
     * Sets why the node cannot serve, or an empty string if it can. Returns whether that changed the result of {@link
     * #whyNot}.
     */
    public synchronized boolean setFault(String reason) {
        fault = reason;
        return announce();
    }

    /** Sets why the node is unlikely to recover without a restart, or an empty string. */
    public void setHang(String reason) {
        hang = reason;
    }

    /** Why the node's liveness check fails, or an empty string if it passes. */
    public String whyHung() {
        return hang;
    }

    public void drain() {
        synchronized (this) {
            isDrained = true;
            announce();
        }
        Listener told = listener;
        if (told != null) {
            told.handOver(); // Called outside the lock, since it blocks.
        }
    }

    public synchronized void revive() {
        isDrained = false;
        announce();
    }

    public boolean isDrained() {
        return isDrained;
    }

    /** Whether the node is out of service for a reason that reviving it would not end. */
    public boolean hasFault() {
        return !fault.isEmpty();
    }

    /** Why the node serves no clients, or an empty string if it serves them. */
    public String whyNot() {
        String reason = fault;
        if (!reason.isEmpty()) {
            return reason;
        } else if (isDrained) {
            return "this node is drained for maintenance until 'jumpmq ctl revive' or a restart";
        }
        return isInMinority ? "this node has lost quorum and is paused" : "";
    }

    private boolean announce() {
        String reason = whyNot();
        Listener told = listener;
        if (told == null || reason.equals(announced)) {
            return false;
        }
        announced = reason;
        if (reason.isEmpty()) {
            told.resume();
        } else {
            told.pause(reason);
        }
        return true;
    }
}
