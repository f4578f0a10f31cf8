package io.jumpmq.watch;

import org.jspecify.annotations.Nullable;

/** A thread that works in turns, as the watchdog sees it. Only the watchdog's thread calls these methods. */
public interface WatchedThread {

    /** A short name for messages and metrics, such as {@code event loop 0}. */
    String name();

    /** The thread that runs the turns now; null before it has started, and after it has ended. */
    @Nullable Thread thread();

    /** Whether the thread has finished a turn since the last call, or has been idle. */
    boolean hasProgressed();

    /** The connection, queue or request that the current turn works for; empty if that is unknown. */
    default String serving() {
        return "";
    }
}
