package io.jumpmq.transport;

import io.netty.channel.IoHandlerContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * The first event loop. Under light load its thread also runs {@linkplain GuestLoop the other loops}, so that a message
 * from one loop to another wakes no thread. See {@code docs/decisions/0002-event-loops.md}.
 */
final class HostLoop extends SocketLoop {
    /**
     * How many times messages pass between the loops before the next poll: enough to reach a queue and a consumer, and
     * to carry their answers back.
     */
    private static final int MAX_HOPS = 4;

    private final LongPredicate isShared;
    private final List<GuestLoop> others = new ArrayList<>();
    private final List<GuestLoop> guests = new ArrayList<>();
    private final IoHandlerContext agenda = new Agenda();
    private volatile boolean isInviting;

    /**
     * Creates the first loop.
     *
     * @param isShared decides, given {@link System#nanoTime}, whether all loops run on this loop's thread; it is called
     *     before each poll of the sockets
     */
    HostLoop(Parts parts, LongPredicate isShared) {
        super(parts);
        this.isShared = isShared;
    }

    /** Creates a loop that may move to this thread. Must be called before any loop runs. */
    GuestLoop newGuest(Parts parts) {
        GuestLoop other = new GuestLoop(parts, this);
        others.add(other);
        // Wake the other loop's thread when this loop ends. Netty may drop a task that is submitted meanwhile, such as
        // the request to take over that loop, whose thread would then stay parked for ever.
        terminationFuture().addListener(ended -> other.sendHome());
        return other;
    }

    /** Whether the other loops should move to this thread. Thread-safe. */
    boolean isInviting() {
        return isInviting;
    }

    /** Takes over a loop that has left its own thread. Runs on this loop's thread. */
    void receive(GuestLoop guest) {
        if (isInviting) {
            guest.moveIn(this);
            guests.add(guest);
        } else {
            guest.sendHome();
        }
    }

    @Override
    protected void run() {
        try {
            super.run();
        } finally {
            dismiss();
        }
    }

    @Override
    protected int runIo() {
        boolean shared = isShared.test(System.nanoTime());
        if (shared && !isInviting) {
            isInviting = true;
            others.forEach(other -> other.sockets().wakeup());
        } else if (!shared && isInviting) {
            dismiss();
        }
        int handled = sockets().run(agenda);
        boolean more = !guests.isEmpty();
        for (int hop = 0; more && hop < MAX_HOPS; hop++) {
            more = runSomeTasks();
        }
        return handled;
    }

    private boolean runSomeTasks() {
        boolean any = hasTasks() && runBatch();
        long now = ticker().nanoTime();
        for (int i = 0; i < guests.size(); i++) {
            any |= guests.get(i).runSomeTasks(now);
        }
        return any;
    }

    @Override
    void endRound() {
        super.endRound();
        for (int i = 0; i < guests.size(); i++) {
            guests.get(i).endRound();
        }
    }

    private void dismiss() {
        isInviting = false;
        for (GuestLoop guest : guests) {
            guest.moveOut();
            guest.sendHome();
        }
        guests.clear();
    }

    /**
     * Tells the selector how long it may block: until the next task of this loop, or of a loop that shares its thread.
     */
    private final class Agenda implements IoHandlerContext {
        @Override
        public boolean canBlock() {
            return !hasTasks() && deadlineNanos() > ticker().nanoTime();
        }

        @Override
        public long delayNanos(long currentTimeNanos) {
            return Math.max(0, deadlineNanos() - (currentTimeNanos - ticker().initialNanoTime()));
        }

        @Override
        public long deadlineNanos() {
            long deadline = HostLoop.this.deadlineNanos();
            for (int i = 0; i < guests.size(); i++) {
                deadline = Math.min(deadline, guests.get(i).dueNanos());
            }
            return deadline;
        }
    }
}
