package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.SharedBody;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Answer;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Result;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Route;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Target;
import io.jumpmq.broker.queue.backlog.RemainingTtl;
import io.jumpmq.broker.queue.port.MovePermit;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.PublishSource;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.metrics.QueueEvent;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the messages that leave a queue for an exchange: dead letters, or delayed messages that are due. It runs on
 * the queue's loop.
 */
final class Forwarder {
    /** Decides whether a message that a target queue has not accepted is retried or dropped. */
    interface Failures {
        /**
         * Returns whether to send the message again. If not, it counts the drop.
         *
         * @param queue null if the message has no route
         */
        boolean retries(PublishOutcome outcome, @Nullable QueueRecord queue);

        /** Whether a message that a full queue refuses is sent again. */
        default boolean retriesRefusal() {
            return true;
        }
    }

    /** @param choice null unless an ordered ring has chosen the queue */
    private record QueueTarget(
            Forwarder forwarder, QueueRecord queue, RingForwards.@Nullable Choice choice, Failures failures)
            implements Target {
        @Override
        public long id() {
            return queue.id();
        }

        @Override
        public boolean isStalled() {
            return forwarder.credit.isStalled(queue.port());
        }

        @Override
        public void send(Message message, Answer answer) {
            forwarder.unanswered++;
            forwarder.sendTo(
                    queue.port(),
                    choice,
                    failures.retriesRefusal() ? RemainingTtl.detach(message) : message,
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

    /**
     * Holds the messages whose routing has failed. Each attempt may take the longest time allowed, so one is retried at
     * a time.
     */
    private record FailedRoute(Forwarder forwarder) implements Target {
        @Override
        public long id() {
            return -1;
        }

        @Override
        public int minWindow() {
            return 1;
        }

        @Override
        public void send(Message message, Answer answer) {
            forwarder.unanswered++;
            forwarder.answer(answer, PublishOutcome.UNROUTABLE, null, (outcome, queue) -> true);
        }
    }

    private static final long PAUSE_MILLIS = 500;
    private static final long REPORT_INTERVAL_MILLIS = 60_000;

    private final LeaderContext leader;
    private final QueueContext context;
    private final Catalog catalog;
    private final MemoryBudget memory;

    private final Loop loop;
    private final QueueMailbox mailbox;
    private final Runnable onCredit;
    private final Runnable tick;
    private final ForwardCredit credit;

    /** Null until an ordered ring has routed a message. */
    private @Nullable RingForwards ringForwards;

    private boolean awaitsCatalog;
    private boolean awaitsTurn;
    private boolean isMoving;
    private int unanswered;
    private int pauses;
    private long quietUntilMillis = Long.MIN_VALUE;

    private Runnable onAllAnswered = () -> {};

    /**
     * @param onCredit called on any thread when messages may be sent again
     * @param tick lets the queue send messages at once; it runs as a piece of the queue's work
     */
    Forwarder(LeaderContext leader, Runnable onCredit, Runnable tick) {
        this.tick = tick;
        this.onCredit = onCredit;
        this.leader = leader;
        this.context = leader.node();
        this.catalog = context.commands().catalog();
        this.memory = context.memory();
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.credit = new ForwardCredit(
                context.backpressure().credits(loop), loop, leader.queue().isHolding(), onCredit);
    }

    /**
     * The route of a message to the queues that were taken from its routing. If that has failed, the message waits. The
     * routing's work is counted, so that {@link #hasCredit} ends the turn in time.
     */
    Route route(Message message, Routing routing, Stream<QueueRecord> queues, Failures failures) {
        loop.countWork(routing.steps());
        String failure = routing.failure();
        if (failure == null) {
            List<Target> targets = queues.<Target>map(queue ->
                            new QueueTarget(this, queue, RingForwards.Choice.of(message, routing, queue), failures))
                    .toList();
            return targets.isEmpty()
                    ? noRoute(message, failures)
                    : new Route(message.forQueues(targets.size()), targets);
        }
        if (loop.nowMillis() >= quietUntilMillis) {
            quietUntilMillis = loop.nowMillis() + REPORT_INTERVAL_MILLIS;
            context.queues().report(leader.queue(), new QueueEvent.RoutingFailed(failure));
        }
        return new Route(message, List.of(new FailedRoute(this)));
    }

    /** The route of a message that reaches no queue. */
    Route noRoute(Message message, Failures failures) {
        return new Route(message, List.of(new NoRoute(this, failures)));
    }

    /**
     * Passes a target queue's answer to the source queue. It does so in a later call on the loop, because the source
     * queue may be in the middle of its work.
     */
    private void answer(Answer answer, PublishOutcome outcome, @Nullable QueueRecord queue, Failures failures) {
        mailbox.send(
                loop,
                () -> {
                    Result result = switch (outcome) {
                        case ACCEPTED -> Result.DONE;
                        case DELETED -> Result.DELETED;
                        case UNROUTABLE, REFUSED, UNREACHABLE, STALE, UNKNOWN ->
                            failures.retries(outcome, queue) ? Result.FAILED : Result.DROPPED;
                    };
                    answer.answered(result, loop.nowMillis());
                    countAnswer();
                },
                this::countAnswer);
    }

    /**
     * Counts a message as in flight until {@link #countAnswer} is called. It is for messages that other classes send,
     * such as redriven ones.
     */
    void countSent() {
        unanswered++;
    }

    void countAnswer() {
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

    private void sendTo(
            QueuePort target,
            RingForwards.@Nullable Choice choice,
            Message message,
            boolean retriesRefusal,
            Publication.Settlement settlement) {
        credit.spend(target, message.footprint());
        // A message for a queue on another node counts twice, because the link holds an encoded copy of it.
        SharedBody shared = message.sharedBody();
        long bytes = (target.isHere() ? 1L : 2L) * message.footprint() - (shared == null ? 0 : message.bodyBytes());
        memory.add(bytes);
        if (shared != null) {
            shared.hold(SharedBody.Use.RESIDENT, memory::add);
        }
        PublishSource source = retriesRefusal ? PublishSource.BROKER_RETRYING : PublishSource.BROKER_ONCE;
        Publication.Settlement releasing = (publication, outcome) -> {
            memory.add(-bytes);
            if (shared != null) {
                shared.release(SharedBody.Use.RESIDENT, memory::add);
            }
            settlement.settled(publication, outcome);
        };
        if (choice == null) {
            target.publish(loop, new Publication(message, 0, 0, source, 1, loop, releasing));
        } else {
            ringForwards = ringForwards == null ? new RingForwards(leader) : ringForwards;
            ringForwards.send(message, choice, source, releasing);
        }
    }

    /** Whether another message may be sent. If not, an answer, or a call of {@code onCredit} or {@code tick}, follows. */
    boolean hasCredit() {
        return maySend() && !mustAwaitCatalog() && !credit.isBlocked() && !mustAwaitTurn();
    }

    /** Whether the loop's turn is used up. If so, the queue continues in a turn of its own. */
    private boolean mustAwaitTurn() {
        if (!awaitsTurn && loop.isTurnFull()) {
            awaitsTurn = true;
            mailbox.schedule(
                    () -> {
                        awaitsTurn = false;
                        tick.run();
                    },
                    0);
        }
        return awaitsTurn;
    }

    /**
     * Whether forwarding is allowed. It is paused just before a leader transfer or a shutdown, because an unanswered
     * message would be sent again afterwards.
     */
    boolean maySend() {
        return !isPaused() && context.queues().isForwarding();
    }

    /** See {@link io.jumpmq.broker.queue.port.QueueLeader#permitMove}. */
    @Nullable MovePermit permitMove() {
        if (isMoving) {
            return null;
        }
        isMoving = true;
        countSent();
        return new MovePermit() {
            @Override
            public boolean isValid() {
                return leader.mayAct() && maySend();
            }

            @Override
            public void release() {
                isMoving = false;
                countAnswer();
            }
        };
    }

    /**
     * Whether forwarding must wait because the catalog has applied only part of a batch of changes, so that the
     * exchange may lack bindings. If so, it arranges a call of {@code onCredit}.
     */
    private boolean mustAwaitCatalog() {
        if (!awaitsCatalog && catalog.isChanging()) {
            awaitsCatalog = true;
            context.commands().waits().afterChange(loop, this::catalogChanged);
        }
        return awaitsCatalog;
    }

    private void catalogChanged() {
        awaitsCatalog = false;
        onCredit.run();
    }

    boolean isPaused() {
        return pauses > 0;
    }

    /** See {@link io.jumpmq.broker.queue.port.QueueLeader#pauseDeadLetters}. */
    boolean pause() {
        pauses++;
        loop.schedule(
                () -> {
                    pauses--;
                    onCredit.run();
                },
                PAUSE_MILLIS);
        return unanswered == 0;
    }
}
