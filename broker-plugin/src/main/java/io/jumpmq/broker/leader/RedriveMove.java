package io.jumpmq.broker.leader;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.RemainingTtl;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.Redrive;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.value.AmqpException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Moves the dead letters of one {@link Redrive} back to the queue in which they died. It is both the source and the
 * target of a {@link Transfer}, and runs on the dead-letter queue's loop. A leader transfer of that queue waits until
 * the messages in flight are answered.
 */
final class RedriveMove implements Transfer.Source, Transfer.Target, Transfer.Listener {
    /**
     * The longest duration of one redrive. An HTTP request waits for the result, so the remaining letters are left to
     * the next redrive.
     */
    private static final long MAX_MILLIS = 1_000;

    private final QueueRequests requests;
    private final Loop loop;
    private final MessageQueue core;
    private final Forwarder forwarder;
    private final Redrive redrive;
    private final Consumer<Redrive.Result> done;
    private final long deadlineMillis;
    private final Transfer transfer = new Transfer(this, this, Transfer.UNLIMITED, this);
    private final Set<ByteBuffer> keysInFlight = new HashSet<>();
    private final Set<Long> returned = new HashSet<>();
    private final Set<Long> missing = new HashSet<>();

    /** The index of the next dead letter. It is taken from the queue only when the transfer can send it at once. */
    private int next;

    private boolean isRequested;
    private boolean isStopping;
    private @Nullable String failure;

    RedriveMove(
            QueueRequests requests,
            MessageQueue core,
            Forwarder forwarder,
            Redrive redrive,
            Consumer<Redrive.Result> done) {
        this.requests = requests;
        this.loop = requests.loop();
        this.core = core;
        this.forwarder = forwarder;
        this.redrive = redrive;
        this.done = done;
        this.deadlineMillis = loop.nowMillis() + MAX_MILLIS;
    }

    void begin() {
        transfer.start();
    }

    private void end() {
        isStopping = true;
        transfer.stop();
    }

    @Override
    public void start(Transfer started) {}

    @Override
    public void request() {
        if (!isRequested) {
            isRequested = true;
            requests.mailbox().send(loop, this::fetch, this::end);
        }
    }

    private void fetch() {
        isRequested = false;
        if (isStopping
                || next == redrive.letters().size()
                || loop.nowMillis() > deadlineMillis
                || !forwarder.maySend()
                || !requests.deletion().isOpen()) {
            end();
            return;
        }
        Redrive.Letter letter = redrive.letters().get(next);
        if (redrive.mayRefuse() && keysInFlight.contains(letter.key())) {
            return; // The transfer asks again after the next confirm.
        }
        next++;
        Delivery delivery = core.take(letter.stored(), loop.nowMillis());
        if (delivery == null) {
            missing.add(letter.stored().position());
            request();
        } else {
            transfer.offer(delivery);
        }
    }

    @Override
    public Transfer.Sending send(Delivery delivery, Transfer.Answer answer) {
        Redrive.Letter letter = redrive.letters().get(next - 1);
        assert letter.stored().position() == delivery.position() : "a letter is sent when it is fetched";
        Publication.Settlement settlement = (sent, outcome) -> {
            keysInFlight.remove(letter.key());
            if (outcome == PublishOutcome.ACCEPTED) {
                answer.accepted();
            } else {
                String problem = outcome == PublishOutcome.REFUSED ? "is full" : "did not confirm a message";
                failure = "queue '" + redrive.target().name() + "' " + problem;
                answer.failed(failure);
                end();
            }
            forwarder.countAnswer();
        };
        Message message = RemainingTtl.detach(letter.returned());
        keysInFlight.add(letter.key());
        forwarder.countSent();
        redrive.target().publish(loop, new Publication(message, 0, 0, /* retriesRefusal= */ true, 1, loop, settlement));
        return Transfer.Sending.SENT;
    }

    @Override
    public void acknowledge(Delivery delivery) {
        returned.add(delivery.position());
        requests.mailbox().run(() -> core.acknowledge(delivery, loop.nowMillis()));
    }

    @Override
    public void stop(List<Delivery> kept, Runnable stopped) {
        requests.mailbox().run(() -> core.settle(Settlement.RELEASE, kept, loop.nowMillis()));
        stopped.run();
    }

    @Override
    public void failed(String reason) {
        end();
    }

    @Override
    public void ended(@Nullable AmqpException problem) {
        done.accept(new Redrive.Result(returned, missing, failure));
    }
}
