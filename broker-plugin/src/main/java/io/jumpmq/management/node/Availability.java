package io.jumpmq.management.node;

import org.jspecify.annotations.Nullable;

/** Whether a node serves clients: not while it is drained, nor while it pauses in a minority. Neither ends the other. Any thread. */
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
    private boolean isDrained;
    private boolean isInMinority;

    /** Who is told from now on. */
    public void listen(Listener told) {
        listener = told;
    }

    /** Whether the node has to pause because it reaches too few others. */
    public synchronized void pauseInMinority(boolean pauses) {
        become(isDrained, pauses);
    }

    public void drain() {
        synchronized (this) {
            become(true, isInMinority);
        }
        Listener told = listener;
        if (told != null) {
            told.handOver(); // Without the lock, which the catalog's loop takes, too.
        }
    }

    public synchronized void revive() {
        become(false, isInMinority);
    }

    public synchronized boolean isDrained() {
        return isDrained;
    }

    /** Why the node serves no clients; empty: it does. */
    public synchronized String whyNot() {
        if (isDrained) {
            return "this node is drained for maintenance until 'jumpmq ctl revive' or a restart";
        }
        return isInMinority ? "this node has lost quorum and is paused" : "";
    }

    private void become(boolean drained, boolean inMinority) {
        String before = whyNot();
        isDrained = drained;
        isInMinority = inMinority;
        String reason = whyNot();
        Listener told = listener;
        if (told == null || reason.equals(before)) {
            return;
        }
        if (reason.isEmpty()) {
            told.resume();
        } else {
            told.pause(reason);
        }
    }
}
