package io.jumpmq.broker.leader;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.queue.KeyBacklog;
import io.jumpmq.broker.queue.KeyControl;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyPage;
import io.jumpmq.broker.queue.port.KeyRange;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.retry.KeyState;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.StuckKeys;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;
import java.util.Objects;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/**
 * Passes operators' requests about keys to a local queue's loop.
 *
 * @param purged receives the number of messages that each purge has dropped
 */
record LocalKeys(MessageQueue core, Predicate<byte[]> selection, Loop loop, QueueRequests requests, IntConsumer purged)
        implements KeyOperations {
    private KeyControl keys() {
        return core.keys().matching(selection);
    }

    @Override
    public KeyOperations matching(Predicate<byte[]> selected) {
        return new LocalKeys(core, selected, loop, requests, purged);
    }

    @Override
    public void stuck(Loop from, long minAgeMillis, int limit, Receiver<QueueReply<StuckKeys>> answer) {
        requests.describe(from, answer, () -> keys().stuck(minAgeMillis, limit, loop.nowMillis()));
    }

    @Override
    public void paused(Loop from, Receiver<QueueReply<List<byte[]>>> answer) {
        requests.describe(from, answer, () -> keys().paused());
    }

    @Override
    public void affected(Loop from, Action action, int offset, int limit, Receiver<QueueReply<StuckKeys>> answer) {
        requests.describe(from, answer, () -> keys().affected(action, offset, limit, loop.nowMillis()));
    }

    @Override
    public void actOnAll(Loop from, Action action, Receiver<QueueReply<Integer>> answer) {
        requests.change(from, answer, () -> keys().actOnAll(action, loop.nowMillis()));
    }

    @Override
    public void peek(Loop from, byte[] key, long ifPosition, Receiver<QueueReply<Peeked>> answer) {
        requests.ask(
                from,
                answer,
                () -> find(from, key, ifPosition, answer, found -> {
                    LogListener.Stored stored = found.message();
                    Delivery first = stored == null
                            ? null
                            : new Delivery(
                                    stored.message(),
                                    stored.position(),
                                    0,
                                    stored.deliveryCount(),
                                    stored.deliveryCount());
                    loop.send(from, answer, new QueueReply.Answered<>(new Peeked(found.outcome(), first)));
                }));
    }

    @Override
    public void browse(Loop from, KeyRange range, Receiver<QueueReply<KeyPage>> answer) {
        Receiver<KeyPage> reply = page -> loop.send(from, answer, new QueueReply.Answered<>(page));
        requests.ask(from, answer, () -> keys().backlog(range).preview(afterRead(from, answer, reply)));
    }

    @Override
    public void purge(Loop from, KeyRange range, Receiver<QueueReply<KeyPage>> answer) {
        requests.ask(from, answer, () -> {
            KeyBacklog backlog = keys().backlog(range);
            backlog.read(afterRead(from, answer, page -> {
                Receiver<KeyControl.Found> purge = failing -> {
                    KeyPage result = backlog.purge(page, failing.message(), loop.nowMillis());
                    purged.accept(result.ready());
                    requests.answerWhenSafe(from, answer, () -> result);
                };
                long failing = backlog.failingPosition();
                if (page.isLast() && failing != KeyState.NO_MESSAGE && failing < range.from()) {
                    keys().findAt(range.key(), failing, afterRead(from, answer, purge));
                } else {
                    purge.receive(new KeyControl.Found(Outcome.NO_MESSAGE, null));
                }
            }));
        });
    }

    @Override
    public void act(Loop from, Action action, byte[] key, long ifPosition, Receiver<QueueReply<Outcome>> answer) {
        Receiver<Outcome> done = outcome -> requests.answerWhenSafe(from, answer, () -> outcome);
        requests.ask(from, answer, () -> {
            if (!requests.deletion().isOpen()) {
                loop.send(from, answer, new QueueReply.Unreachable<>());
                return;
            }
            switch (action) {
                case RETRY -> find(from, key, ANY_POSITION, answer, found -> done.receive(retry(key, found)));
                case PAUSE -> done.receive(keys().pause(key, loop.nowMillis()));
                case RESUME -> done.receive(keys().resume(key, loop.nowMillis()));
                case SKIP -> find(from, key, ifPosition, answer, found -> skip(from, found, answer));
            }
        });
    }

    private Outcome retry(byte[] key, KeyControl.Found first) {
        boolean wasPostponed = keys().endPostponement(first, loop.nowMillis());
        Outcome outcome = keys().retry(key, loop.nowMillis());
        return wasPostponed && outcome == Outcome.NOT_PARKED ? Outcome.DONE : outcome;
    }

    /** Skips a message, and answers once its dead letter is confirmed or dropped, or the wait for that has ended. */
    private void skip(Loop from, KeyControl.Found found, Receiver<QueueReply<Outcome>> answer) {
        Receiver<Outcome> done = outcome -> requests.mailbox()
                .send(
                        loop,
                        () -> requests.answerWhenSafe(from, answer, () -> outcome),
                        () -> loop.send(from, answer, new QueueReply.Unreachable<>()));
        Outcome outcome = keys().skip(found, loop.nowMillis());
        if (outcome != Outcome.DONE) {
            done.receive(outcome);
            return;
        }
        long position = Objects.requireNonNull(found.message()).position();
        // The timer is not the mailbox's, because the request needs an answer also if the leader resigns.
        Timer timer = loop.schedule(
                () -> {
                    keys().deadLetters().unwatch(position);
                    done.receive(Outcome.DEAD_LETTER_UNCONFIRMED);
                },
                DEAD_LETTER_WAIT_MILLIS);
        keys().deadLetters().watch(position, isAccepted -> {
            timer.cancel();
            done.receive(isAccepted ? Outcome.DONE : Outcome.DEAD_LETTER_DROPPED);
        });
    }

    @Override
    public void pauseFor(Loop from, byte[] key, long durationMillis, Receiver<QueueReply<Outcome>> answer) {
        requests.change(from, answer, () -> keys().pause(key, loop.nowMillis() + durationMillis, loop.nowMillis()));
    }

    /** Finds a key's first message. */
    private <R> void find(
            Loop from, byte[] key, long position, Receiver<QueueReply<R>> answer, Receiver<KeyControl.Found> then) {
        keys().find(key, position, afterRead(from, answer, then));
    }

    /** Continues a request after a read of the log. If the leader has resigned by then, or the queue's key has
     * changed, it answers {@code NotLeader}. */
    private <T, R> Receiver<T> afterRead(Loop from, Receiver<QueueReply<R>> answer, Receiver<T> then) {
        Runnable refuse = () -> loop.send(from, answer, new QueueReply.NotLeader<>());
        int keyChanges = core.settings().keyChanges();
        Receiver<T> proceed = result -> {
            if (keyChanges == core.settings().keyChanges()) {
                then.receive(result);
            } else {
                refuse.run();
            }
        };
        return result -> requests.mailbox().run(() -> proceed.receive(result), refuse, 0);
    }

    @Override
    public StuckFigures figures() {
        return keys().figures();
    }

    @Override
    public long failedAttempts() {
        return keys().failedAttempts();
    }
}
