package io.jumpmq.broker.leader;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.KeyControl;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.broker.queue.stats.StuckKeys;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.List;

/** Passes operators' requests about keys to a local queue's loop. */
record LocalKeys(KeyControl keys, Loop loop, QueueRequests requests) implements KeyOperations {
    @Override
    public void stuck(Loop from, long minAgeMillis, int limit, Receiver<QueueReply<StuckKeys>> answer) {
        requests.describe(from, answer, () -> keys.stuck(minAgeMillis, limit, loop.nowMillis()));
    }

    @Override
    public void paused(Loop from, Receiver<QueueReply<List<byte[]>>> answer) {
        requests.describe(from, answer, keys::paused);
    }

    @Override
    public void peek(Loop from, byte[] key, Receiver<QueueReply<Peeked>> answer) {
        requests.ask(
                from,
                answer,
                () -> find(from, key, ANY_POSITION, answer, found -> {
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
    public void act(Loop from, Action action, byte[] key, long ifPosition, Receiver<QueueReply<Outcome>> answer) {
        Receiver<Outcome> done = outcome -> requests.answerWhenSafe(from, answer, () -> outcome);
        requests.ask(from, answer, () -> {
            if (!requests.deletion().isOpen()) {
                loop.send(from, answer, new QueueReply.Unreachable<>());
                return;
            }
            switch (action) {
                case RETRY -> done.receive(keys.retry(key, loop.nowMillis()));
                case PAUSE -> done.receive(keys.pause(key, loop.nowMillis()));
                case RESUME -> done.receive(keys.resume(key, loop.nowMillis()));
                case SKIP ->
                    find(from, key, ifPosition, answer, found -> done.receive(keys.skip(found, loop.nowMillis())));
            }
        });
    }

    /** Finds a key's first message. If the leader resigns while the log is read, the answer is {@code NotLeader}. */
    private <R> void find(
            Loop from, byte[] key, long position, Receiver<QueueReply<R>> answer, Receiver<KeyControl.Found> then) {
        Runnable refuse = () -> loop.send(from, answer, new QueueReply.NotLeader<>());
        keys.find(key, position, found -> requests.mailbox().run(() -> then.receive(found), refuse, 0));
    }

    @Override
    public StuckFigures figures() {
        return keys.figures();
    }
}
