package io.jumpmq.broker.leader;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.QueueReply;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Carries requests to a local queue's loop, and their answers back. */
record QueueRequests(Loop loop, QueueMailbox mailbox, QueueDeletion deletion, SafetyWaits safety) {
    /**
     * Sends work to the queue's loop, where it must answer the request. If the leader has resigned, the answer is
     * {@code NotLeader} and the work does not run.
     */
    <R> void ask(Loop from, Receiver<QueueReply<R>> answer, Runnable work) {
        mailbox.send(from, work, () -> loop.send(from, answer, new QueueReply.NotLeader<>()));
    }

    <R> void answerWhenSafe(Loop from, Receiver<QueueReply<R>> answer, Supplier<R> value) {
        answerWhenSafe(from, answer, Runnable::run, value);
    }

    /** @param written runs an action once the writes that the answer depends on have been passed to the log */
    <R> void answerWhenSafe(Loop from, Receiver<QueueReply<R>> answer, Executor written, Supplier<R> value) {
        Runnable fail = () -> loop.send(from, answer, new QueueReply.Unreachable<>());
        if (deletion.isOpen()) {
            safety.add(written, () -> loop.send(from, answer, new QueueReply.Answered<>(value.get())), fail);
        } else {
            fail.run();
        }
    }

    /** Runs a change on the queue's loop, unless the queue is being deleted, and answers once its effect is safe. */
    <R> void change(Loop from, Receiver<QueueReply<R>> answer, Supplier<R> change) {
        ask(from, answer, () -> {
            if (deletion.isOpen()) {
                R result = change.get();
                answerWhenSafe(from, answer, () -> result);
            } else {
                loop.send(from, answer, new QueueReply.Unreachable<>());
            }
        });
    }

    <R> void describe(Loop from, Receiver<QueueReply<R>> answer, Supplier<@Nullable R> description) {
        ask(from, answer, () -> answerWith(from, answer, description));
    }

    /** As {@link #describe}, for a description whose making changes nothing. */
    <R> void read(Loop from, Receiver<QueueReply<R>> answer, Supplier<@Nullable R> description) {
        mailbox.sendRead(
                from,
                () -> answerWith(from, answer, description),
                () -> loop.send(from, answer, new QueueReply.NotLeader<>()));
    }

    private <R> void answerWith(Loop from, Receiver<QueueReply<R>> answer, Supplier<@Nullable R> description) {
        R value = deletion.isOpen() ? description.get() : null;
        loop.send(from, answer, value == null ? new QueueReply.Unreachable<>() : new QueueReply.Answered<>(value));
    }
}
