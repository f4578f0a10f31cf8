package io.jumpmq.broker.loop;

import org.jspecify.annotations.Nullable;

/** A group of timers that are cancelled together, such as those of one queue. Use it only on its loop. */
public final class Timers {
    private final Loop loop;

    /** The pending timers form a linked list, so that an empty group needs no collection. */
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

    /** Cancels the pending timers, and ignores any that are scheduled afterwards. */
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
