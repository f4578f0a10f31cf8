package io.jumpmq.broker.loop;

import org.jspecify.annotations.Nullable;

/** The timers of one owner, such as a queue, which end together with it. Belongs to the owner's loop. */
public final class Timers {
    private final Loop loop;

    /** The pending timers form a linked list, so that an owner without timers needs no collection. */
    private @Nullable Entry first;

    private boolean isClosed;

    public Timers(Loop loop) {
        this.loop = loop;
    }

    /** As {@link Loop#schedule}. After {@link #close}, the action is dropped. */
    public Timer schedule(Runnable action, long delayMillis) {
        if (isClosed) {
            return Timer.NONE;
        }
        Entry entry = new Entry();
        entry.timer = loop.schedule(
                () -> {
                    entry.unlink();
                    action.run();
                },
                delayMillis);
        entry.next = first;
        if (first != null) {
            first.previous = entry;
        }
        first = entry;
        return entry;
    }

    /** Cancels the pending timers, and all that are scheduled later. */
    public void close() {
        isClosed = true;
        while (first != null) {
            first.cancel();
        }
    }

    private final class Entry implements Timer {
        private Timer timer = NONE;
        private @Nullable Entry previous;
        private @Nullable Entry next;

        @Override
        public void cancel() {
            timer.cancel();
            unlink();
        }

        private void unlink() {
            if (previous != null) {
                previous.next = next;
            } else if (equals(first)) {
                first = next;
            }
            if (next != null) {
                next.previous = previous;
            }
            previous = null;
            next = null;
        }
    }
}
