package io.jumpmq.broker.leader;

import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.loop.Timers;
import io.jumpmq.broker.queue.Settling;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes work to a local queue's loop. Work waits in order while the queue is on hold or applies a large settlement
 * in slices. It is refused once the leader has resigned.
 */
final class QueueMailbox {
    /** The reasons for which the queue's work can be on hold. */
    enum Hold {
        START,
        RESUMPTIONS,
        /** The queue waits for the list of its stored messages, to change its key or tenant. */
        KEY_CHANGE,
        /** The queue waits for the catalog's answer to a proposed deletion. */
        DELETION
    }

    private record Unfinished(Settling settling, Runnable then, Runnable ifClosed) {}

    private record Waiting(Runnable work, Runnable ifClosed, int bytes) {}

    private final Loop loop;
    private final Supplier<String> queue;
    private final Timers timers;
    private final MemoryBudget memory;
    private final Runnable afterWork;
    private final Receiver<Runnable> run = this::run;
    private final Set<Hold> holds = EnumSet.of(Hold.START);
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);
    private @Nullable Unfinished unfinished;
    private boolean isOpen;
    private boolean isClosed;

    /**
     * @param queue describes the queue for the watchdog
     * @param afterWork runs after each piece of work
     */
    QueueMailbox(Loop loop, Supplier<String> queue, MemoryBudget memory, Runnable afterWork) {
        this.queue = queue;
        this.loop = loop;
        this.timers = new Timers(loop);
        this.memory = memory;
        this.afterWork = afterWork;
    }

    /** Sends work from a loop. A closed mailbox drops it. */
    void send(Loop from, Runnable work) {
        from.send(loop, run, work);
    }

    /** Sends work from a loop. If the mailbox is closed, it runs {@code ifClosed} instead. */
    void send(Loop from, Runnable work, Runnable ifClosed) {
        from.send(loop, sent -> run(sent, ifClosed, 0), work);
    }

    /** As {@link #send(Loop, Runnable, Runnable)}, for work that changes nothing. An idle queue stays idle for periodic tasks. */
    void sendRead(Loop from, Runnable read, Runnable ifClosed) {
        from.send(
                loop,
                sent -> {
                    if (tryBegin()) {
                        sent.run();
                    } else {
                        run(sent, ifClosed, 0);
                    }
                },
                read);
    }

    /** As {@link #send(Loop, Runnable)}, from any thread. */
    void submit(Runnable work) {
        loop.submit(run, work);
    }

    /**
     * Ends the initial hold of a queue that has nothing to recover, without waking the queue's loop. Call it before
     * other threads can reach the mailbox.
     */
    void openUnused() {
        holds.remove(Hold.START);
        isOpen = holds.isEmpty();
    }

    // The methods from here on run on the queue's loop.

    /** Whether work may run at once. */
    boolean isOpen() {
        return isOpen;
    }

    /**
     * Returns whether work may run at once. Code that runs for each message calls this, does its work directly and then
     * calls {@link #worked}, so that it need not allocate a {@link Runnable}.
     */
    boolean tryBegin() {
        loop.serve(queue);
        return isOpen;
    }

    void worked() {
        afterWork.run();
    }

    boolean isClosed() {
        return isClosed;
    }

    void run(Runnable work) {
        run(work, () -> {}, 0);
    }

    /**
     * Runs work now, or queues it while the mailbox is on hold. If the mailbox is closed, it runs {@code ifClosed}
     * instead.
     *
     * @param bytes count against the memory watermark while the work waits
     */
    void run(Runnable work, Runnable ifClosed, int bytes) {
        if (tryBegin()) {
            work.run();
            worked();
        } else if (isClosed) {
            ifClosed.run();
        } else {
            waiting.add(new Waiting(work, ifClosed, bytes));
            memory.add(bytes);
        }
    }

    /** As {@link #settle(Settling, Runnable, Runnable)}, for a caller that does not wait for the end. */
    void settle(Settling settling) {
        settle(settling, () -> {}, () -> {});
    }

    /**
     * Applies a settlement, in several turns if it is large. Later work waits for its end. The call must be the last step
     * of a piece of work that this mailbox runs.
     *
     * @param then runs after the last slice
     * @param ifClosed runs instead if the mailbox is closed before that
     */
    void settle(Settling settling, Runnable then, Runnable ifClosed) {
        assert unfinished == null : "work has overtaken a settlement";
        if (settling.advance(sliceSize(), loop.nowMillis())) {
            then.run();
        } else {
            unfinished = new Unfinished(settling, then, ifClosed);
            isOpen = false;
            continueLater(unfinished);
        }
    }

    private int sliceSize() {
        return (int) Math.max(1, loop.stepsPerTurn() / Loop.STEPS_PER_MESSAGE);
    }

    private void continueLater(Unfinished work) {
        Runnable slice = () -> {
            if (work.equals(unfinished) && !advance(work, sliceSize())) {
                worked();
                continueLater(work);
            }
        };
        loop.schedule(slice, 0); // The timers of a deleted queue are closed, but it still answers.
    }

    private boolean advance(Unfinished work, int count) {
        loop.serve(queue);
        if (!work.settling.advance(count, loop.nowMillis())) {
            return false;
        }
        unfinished = null;
        work.then.run();
        openIfFree();
        return true;
    }

    /** Completes an unfinished settlement and the work behind it in this turn, for an event that must not overtake them. */
    void finishSettlements() {
        while (unfinished != null) {
            advance(unfinished, Integer.MAX_VALUE);
        }
    }

    /** Runs work after a delay, unless the queue has resigned or been deleted by then. */
    Timer schedule(Runnable work, long delayMillis) {
        return timers.schedule(() -> run(work), delayMillis);
    }

    /**
     * Cancels all scheduled work and ignores any that is scheduled later, so that no timer keeps a stopped queue from
     * being garbage collected.
     */
    void closeTimers() {
        timers.close();
    }

    void hold(Hold reason) {
        holds.add(reason);
        isOpen = false;
    }

    /** Ends a hold, if it is in effect. Once no hold is left, the waiting work runs. */
    void release(Hold reason) {
        if (holds.remove(reason)) {
            openIfFree();
        }
    }

    private void openIfFree() {
        if (holds.isEmpty() && unfinished == null && !isClosed) {
            isOpen = true;
            worked();
            runWaiting();
        }
    }

    /** Refuses the waiting work, and all later work. */
    void close() {
        isOpen = false;
        isClosed = true;
        closeTimers();
        if (unfinished != null) {
            unfinished.ifClosed.run();
            unfinished = null;
        }
        runWaiting();
    }

    private void runWaiting() {
        while ((isOpen || isClosed) && !waiting.isEmpty()) {
            Waiting next = waiting.remove();
            memory.add(-next.bytes);
            run(next.work, next.ifClosed, 0);
        }
    }
}
