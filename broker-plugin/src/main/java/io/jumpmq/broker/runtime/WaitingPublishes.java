package io.jumpmq.broker.runtime;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.Publication;
import io.jumpmq.broker.queue.PublishOutcome;
import io.jumpmq.broker.queue.QueuePort;
import java.util.ArrayDeque;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What a loop publishes to a queue that has moved: in the last step it waits. If that takes long, the queue counts as unreachable. */
final class WaitingPublishes {
    private static final int PATIENCE_MILLIS = 5_000;

    private record Waiting(Message message, @Nullable Publication publication, long sinceMillis) {
        void hand(Loop loop, QueuePort to) {
            if (publication == null) {
                to.publish(loop, message);
            } else {
                to.publish(loop, publication);
            }
        }
    }

    private final Loop loop;
    private final Supplier<@Nullable QueuePort> target;
    private final Runnable countDrop;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private boolean isGivenUp;
    private volatile boolean isHolding;

    /** @param target where it goes; null: it has to wait */
    WaitingPublishes(Loop loop, Supplier<@Nullable QueuePort> target, Runnable countDrop) {
        this.countDrop = countDrop;
        this.loop = loop;
        this.target = target;
    }

    /** Whether something waits. Any thread. */
    boolean isHolding() {
        return isHolding;
    }

    /** Any thread: there may be a target. */
    void submitGoOn() {
        loop.submit(unused -> goOn(target.get()), this);
    }

    private void goOn(@Nullable QueuePort to) {
        if (to != null) {
            isGivenUp = false;
            while (!waiting.isEmpty()) {
                take().hand(loop, to);
            }
        }
    }

    /** @param publication null: its publisher wants no answer */
    void publish(Message message, @Nullable Publication publication) {
        QueuePort to = target.get(); // Once: another thread changes it.
        goOn(to); // What came before goes before.
        Waiting next = new Waiting(message, publication, loop.nowMillis());
        if (to != null) {
            next.hand(loop, to);
        } else if (isGivenUp) {
            refuse(next);
        } else {
            waiting.add(next);
            if (waiting.size() == 1) {
                isHolding = true;
                loop.schedule(this::giveUp, PATIENCE_MILLIS);
            }
        }
    }

    private void giveUp() {
        Waiting first = waiting.peek();
        if (first == null) {
            return;
        }
        long left = first.sinceMillis + PATIENCE_MILLIS - loop.nowMillis();
        if (left > 0) {
            loop.schedule(this::giveUp, left);
            return;
        }
        isGivenUp = true;
        while (!waiting.isEmpty()) {
            refuse(take());
        }
    }

    private Waiting take() {
        isHolding = waiting.size() > 1;
        return waiting.remove();
    }

    private void refuse(Waiting next) {
        if (next.publication != null) {
            next.publication.answer(loop, PublishOutcome.UNREACHABLE);
        } else {
            countDrop.run();
        }
    }
}
