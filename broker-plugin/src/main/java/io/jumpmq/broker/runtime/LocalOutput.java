package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.elastic.ElasticEvent;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.DeadLetter;
import io.jumpmq.broker.queue.DeathReason;
import io.jumpmq.broker.queue.MessageLog;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.QueueEntry;
import io.jumpmq.broker.queue.QueueLeader;
import io.jumpmq.broker.queue.QueueOutput;
import io.jumpmq.broker.queue.QueueSettings;
import io.jumpmq.broker.queue.UnusedReason;
import io.jumpmq.broker.runtime.DeathCounters.Strategy;
import io.jumpmq.metrics.DropReason;
import org.jspecify.annotations.Nullable;

/** Connects a queue's core to its node: dead letters, memory, counters and deletion. On the queue's loop. */
final class LocalOutput implements QueueOutput {
    private static final long PAUSE_MILLIS = 500;

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final QueueMemory memory;
    private final DeadLetterPublisher deadLetters;
    private final Runnable onCredit;
    private final MessageQueue core;
    private final QueueDeletion deletion;

    // Dead letters in flight, and the pauses that keep more from being sent.
    private int unanswered;
    private int pauses;

    /**
     * Creates the core, too. Its {@code x-expires} counts from the update with which it starts.
     *
     * @param onCredit called when dead letters may be sent again
     */
    LocalOutput(
            QueueContext context,
            QueueRecord queue,
            Loop loop,
            QueueMailbox mailbox,
            QueueMemory memory,
            MessageLog log,
            Runnable onCredit) {
        this.context = context;
        this.queue = queue;
        this.loop = loop;
        this.mailbox = mailbox;
        this.memory = memory;
        this.onCredit = onCredit;
        this.deadLetters = new DeadLetterPublisher(context, queue, loop, this::answered, onCredit);
        this.core = new MessageQueue(queue.name(), queue.settings(), this, log, 0);
        this.deletion = new QueueDeletion(context, queue, loop, mailbox, core);
    }

    MessageQueue core() {
        return core;
    }

    QueueDeletion deletion() {
        return deletion;
    }

    @Override
    public void deadLetter(QueueEntry entry, DeathReason reason) {
        String exchange = String.valueOf(core.settings().deadLetterExchange());
        DeadLetter letter = DeadLetter.of(entry, reason, queue.name(), core.settings(), loop.wallMillis());
        unanswered++;
        deadLetters.send(entry, letter, exchange);
    }

    /** Takes the outcome of a dead letter, in a call of its own: the core may be at work. */
    private void answered(QueueEntry entry, @Nullable DropReason failure) {
        mailbox.send(loop, () -> {
            unanswered--;
            boolean atLeastOnce = core.settings().deadLettersAtLeastOnce();
            if (failure != null
                    && (atLeastOnce || (failure == DropReason.DEAD_LETTER_UNREACHABLE && deletion.isOpen()))) {
                core.deadLetterFailed(entry, loop.nowMillis());
                return;
            } else if (failure != null) {
                context.counters().drops().count(failure, queue, 1);
            }
            deadLetters.forget(entry);
            core.deadLettered(entry);
            if (atLeastOnce) {
                context.counters().deaths(loop).confirmed();
            }
        });
    }

    @Override
    public boolean hasDeadLetterCredit() {
        return pauses == 0 && deadLetters.hasCredit();
    }

    /** See {@link QueueLeader#pauseDeadLetters}. */
    boolean pauseDeadLetters() {
        pauses++;
        loop.schedule(
                () -> {
                    pauses--;
                    onCredit.run();
                },
                PAUSE_MILLIS);
        return unanswered == 0;
    }

    @Override
    public boolean reserve(long bytes, long outstandingBytes) {
        return memory.reserve(bytes, outstandingBytes);
    }

    @Override
    public long keepBytes() {
        return context.memory().keepBytes();
    }

    @Override
    public int defaultDeliveryLimit() {
        return context.queues().defaultDeliveryLimit();
    }

    @Override
    public boolean isReplicated() {
        return queue.replicas() != null;
    }

    @Override
    public void died(DeathReason reason) {
        QueueSettings settings = core.settings();
        Strategy strategy = settings.deadLettersAtLeastOnce() ? Strategy.AT_LEAST_ONCE : Strategy.AT_MOST_ONCE;
        context.counters()
                .deaths(loop)
                .died(settings.quorum(), settings.deadLetterExchange() == null ? Strategy.DISABLED : strategy, reason);
    }

    @Override
    public void dropped(DeathReason reason) {
        context.counters().drops().count(reason.dropReason(), queue, 1);
    }

    @Override
    public void report(ElasticEvent event) {
        context.queues().report(queue, event);
    }

    @Override
    public void unused(UnusedReason reason) {
        deletion.unused(reason);
    }
}
