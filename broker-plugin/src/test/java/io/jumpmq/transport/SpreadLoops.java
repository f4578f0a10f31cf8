package io.jumpmq.transport;

import io.jumpmq.broker.loop.SteadyClock;
import java.util.function.Consumer;

/** Loops that keep their own threads, as under load. */
public final class SpreadLoops {
    private SpreadLoops() {}

    public static EventLoops of(int count, Consumer<Throwable> onDefect) {
        return new EventLoops(count, SteadyClock.ofMachine(), onDefect, busyNanos -> now -> false);
    }
}
