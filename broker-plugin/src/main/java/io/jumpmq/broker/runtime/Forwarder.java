package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Answer;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Result;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Route;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Target;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes what leaves a queue for an exchange: dead letters, or delayed messages that are due. On the queue's loop.
 *
 * <p>Like any publisher it has limited credit: a window of bytes in flight, and little more once a target's node is congested. Unlike a
 * client it gets that little again whenever the target is empty, because draining the queue may be what ends an alarm.
 */
final class Forwarder {
    /** Decides what becomes of a message that a target has not taken. */
    interface Failures {
        /**
         * Returns whether to send the message again. If not, it counts the drop.
         *
         * @param queue null if the message has no route
         */
        boolean retries(PublishOutcome outcome, @Nullable QueueRecord queue);

        /** {@link Publication#retriesRefusal}. */
        default boolean retriesRefusal() {
            return true;
        }
    }

    private record QueueTarget(Forwarder forwarder, QueueRecord queue, Failures failures) implements Target {
        @Override
        public long id() {
            return queue.id();
        }

        @Override
        public void send(Message message, Answer answer) {
            forwarder.unanswered++;
            forwarder.sendTo(
                    queue.port(),
                    message,
                    failures.retriesRefusal(),
                    (sent, outcome) -> forwarder.answer(answer, outcome, queue, failures));
        }
    }

    private record NoRoute(Forwarder forwarder, Failures failures) implements Target {
        @Override
        public long id() {
            return -1;
        }

        @Override
        public void send(Message message, Answer answer) {
            forwarder.unanswered++;
            forwarder.answer(answer, PublishOutcome.UNROUTABLE, null, failures);
        }
    }

    private static final long PAUSE_MILLIS = 500;
    private static final long WINDOW_BYTES = 4 << 20;
    private static final long MAX_AHEAD_BYTES = 512 << 10;

    private final QueueContext context;
    private final Catalog catalog;
    private final MemoryBudget memory;

    private final Loop home;
    private final QueueMailbox mailbox;
    private final Runnable onCredit;

    /** What those take that have no answer yet. */
    private long openBytes;

    /** The last queue that was sent one; of those whose nodes could take no more, if there were any. */
    private @Nullable QueuePort lastTarget;

    /** What was sent to such nodes, which answer for transient ones all the same. */
    private long aheadBytes;

    private boolean isAsking;

    private boolean awaitsCatalog;
    private int unanswered;
    private int pauses;
    private Runnable onAllAnswered = () -> {};

    /** @param onCredit called on any thread when messages may be sent again */
    Forwarder(QueueContext context, Loop home, QueueMailbox mailbox, Runnable onCredit) {
        this.onCredit = onCredit;
        this.context = context;
        this.catalog = context.commands().catalog();
        this.memory = context.memory();
        this.home = home;
        this.mailbox = mailbox;
    }

    /** The route of a message to these queues, of which there may be none. */
    Route route(Message message, Stream<QueueRecord> queues, Failures failures) {
        List<Target> targets = queues.<Target>map(queue -> new QueueTarget(this, queue, failures))
                .toList();
        return new Route(message, targets.isEmpty() ? List.of(new NoRoute(this, failures)) : targets);
    }

    /** The queues that a routing has found. */
    static Stream<QueueRecord> queues(VirtualHost.Routing routing) {
        return IntStream.range(0, routing.queues().size()).mapToObj(routing.queues()::get);
    }

    /** Answers in a call of its own, because the queue's core may be at work. */
    private void answer(Answer answer, PublishOutcome outcome, @Nullable QueueRecord queue, Failures failures) {
        mailbox.send(
                home,
                () -> {
                    Result result = switch (outcome) {
                        case ACCEPTED -> Result.DONE;
                        case DELETED -> Result.DELETED;
                        case UNROUTABLE, REFUSED, UNREACHABLE, STALE, UNKNOWN ->
                            failures.retries(outcome, queue) ? Result.FAILED : Result.DONE;
                    };
                    answer.answered(result, home.nowMillis());
                    countAnswer();
                },
                this::countAnswer);
    }

    private void countAnswer() {
        if (--unanswered == 0) {
            onAllAnswered.run();
        }
    }

    /** Runs an action as soon as no message is in flight. */
    void whenAllAnswered(Runnable action) {
        onAllAnswered = action;
        if (unanswered == 0) {
            action.run();
        }
    }

    private void sendTo(QueuePort target, Message message, boolean retriesRefusal, Publication.Settlement settlement) {
        if (context.backpressure().congestionAt(target) != null) {
            lastTarget = target;
            aheadBytes += message.footprint();
        } else if (aheadBytes == 0) {
            lastTarget = target;
        }
        long bytes = (target.isHere() ? 1L : 2L) * message.footprint(); // A link has an encoded copy.
        hold(bytes);
        target.publish(home, new Publication(message, 0, 0, retriesRefusal, 1, home, (publication, outcome) -> {
            hold(-bytes);
            settlement.settled(publication, outcome);
        }));
    }

    private void hold(long bytes) {
        openBytes += bytes;
        memory.add(bytes);
    }

    /** Whether another message may be sent. If not, an answer or a call of {@code onCredit} follows. */
    boolean hasCredit() {
        if (pauses > 0 || !context.queues().isForwarding() || mustAwaitCatalog()) {
            return false;
        }
        QueuePort target = lastTarget;
        if (aheadBytes > 0 && target != null && context.backpressure().congestionAt(target) == null) {
            aheadBytes = 0;
        } else if (aheadBytes > MAX_AHEAD_BYTES && target != null && !isAsking) {
            isAsking = true;
            target.awaitCapacity(home, this::renewCredit);
        }
        return aheadBytes <= MAX_AHEAD_BYTES && openBytes <= WINDOW_BYTES;
    }

    /** A queue starts while the catalog is still being recovered, when its exchange may lack bindings. */
    private boolean mustAwaitCatalog() {
        if (!awaitsCatalog && catalog.isChanging()) {
            awaitsCatalog = true;
            context.commands().loop().submit(loop -> loop.submit(Forwarder::catalogChanged, this), home);
        }
        return awaitsCatalog;
    }

    private void catalogChanged() {
        awaitsCatalog = false;
        onCredit.run();
    }

    /** See {@link io.jumpmq.broker.queue.port.QueueLeader#pauseDeadLetters}. */
    boolean pause() {
        pauses++;
        home.schedule(
                () -> {
                    pauses--;
                    onCredit.run();
                },
                PAUSE_MILLIS);
        return unanswered == 0;
    }

    private void renewCredit() {
        isAsking = false;
        aheadBytes = 0;
        onCredit.run();
    }
}
