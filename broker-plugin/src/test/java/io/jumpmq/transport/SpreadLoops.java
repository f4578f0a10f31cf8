package io.jumpmq.transport;

import io.jumpmq.broker.loop.SteadyClock;
import java.util.function.Consumer;

/** Creates event loops that never share a thread, as under heavy load. */
public final class SpreadLoops {
    private SpreadLoops() {}

    public static EventLoops of(int count, Consumer<Throwable> onDefect) {
        return new EventLoops(count, SteadyClock.ofMachine(), onDefect, busyNanos -> now -> false);
    }
}
