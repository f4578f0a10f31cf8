package io.jumpmq.management.node;

import org.jspecify.annotations.Nullable;

/**
 * Whether a node serves clients: not while it has a fault, is drained, or pauses in a minority. None of these ends
 * another. Any thread; readers never wait.
 */
public final class Availability {
    /** Carries it out. */
    public interface Listener {
        /** Clients are to be sent away, and none let in. Must not wait. */
        void pause(String reason);

        /** Clients are to be let in again. Must not wait. */
        void resume();

        /** Another node is to lead, if this one does. May wait for that. */
        void handOver();
    }

    private volatile @Nullable Listener listener;
    private volatile boolean isDrained;
    private volatile boolean isInMinority;
    private volatile String fault = "";
    private String announced = "";

    /** Who is told from now on. */
    public void listen(Listener told) {
        listener = told;
    }

    /** Sets whether the node has to pause because it reaches too few others. Returns whether that is a change. */
    public synchronized boolean pauseInMinority(boolean pauses) {
        isInMinority = pauses;
        return announce();
    }

    /** Sets why the node is unable to serve; empty if it is able. Returns whether that is a change. */
    public synchronized boolean setFault(String reason) {
        fault = reason;
        return announce();
    }

    public void drain() {
        synchronized (this) {
            isDrained = true;
            announce();
        }
        Listener told = listener;
        if (told != null) {
            told.handOver(); // Without the lock, since it waits.
        }
    }

    public synchronized void revive() {
        isDrained = false;
        announce();
    }

    public boolean isDrained() {
        return isDrained;
    }

    /** Why the node serves no clients; empty: it does. */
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
