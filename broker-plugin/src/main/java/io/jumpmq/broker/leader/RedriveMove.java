package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.fence.Route;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.RemainingTtl;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Redrive;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.transfer.QueueTarget;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Moves the dead letters of one {@link Redrive} back to the queue in which they died. It uses a {@link Transfer},
 * and runs on the dead-letter queue's loop. A leader transfer of that queue waits until
 * the messages in flight are answered.
 */
final class RedriveMove implements Transfer.Source, QueueTarget.Sender, Transfer.Listener {
    /**
     * The longest duration of one redrive. An HTTP request waits for the result, so the remaining letters are left to
     * the next redrive.
     */
    private static final long MAX_MILLIS = 1_000;

    private final LeaderContext leader;
    private final VirtualHost vhost;
    private final QueueRequests requests;
    private final Loop loop;
    private final MessageQueue core;
    private final Forwarder forwarder;
    private final Redrive redrive;
    private final Consumer<Redrive.Result> done;
    private final long deadlineMillis;
    private final Transfer transfer;

    /** The messages to publish, by the positions of their dead letters. */
    private final Map<Long, Message> taken = new HashMap<>();

    private final Set<Long> returned = new HashSet<>();
    private final Set<Long> missing = new HashSet<>();

    /** The index of the next dead letter. It is taken from the queue only when the transfer can send it at once. */
    private int next;

    private boolean isRequested;
    private boolean isStopping;
    private @Nullable String failure;

    RedriveMove(
            LeaderContext leader,
            VirtualHost vhost,
            QueueRequests requests,
            MessageQueue core,
            Forwarder forwarder,
            Redrive redrive,
            Consumer<Redrive.Result> done) {
        QueueContext context = leader.node();
        this.leader = leader;
        this.vhost = vhost;
        this.requests = requests;
        this.loop = requests.loop();
        this.core = core;
        this.forwarder = forwarder;
        this.redrive = redrive;
        this.done = done;
        this.deadlineMillis = loop.nowMillis() + MAX_MILLIS;
        QueueTarget target = new QueueTarget(
                loop, context.commands().catalog(), context.queues().routes(), null, this);
        this.transfer = new Transfer(this, target, Transfer.UNLIMITED, this);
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
            // Otherwise the transfer asks again after the next confirm, or reports the failure.
            if (transfer.held() == 0) {
                end();
            }
            return;
        }
        Redrive.Letter letter = redrive.letters().get(next++);
        Delivery delivery = core.moves().take(letter.stored(), loop.nowMillis());
        if (delivery == null) {
            missing.add(letter.stored().position());
            request();
        } else {
            taken.put(delivery.position(), RemainingTtl.detach(letter.returned()));
            transfer.offer(delivery);
        }
    }

    @Override
    public QueueTarget.@Nullable Routed route(Delivery delivery, boolean isFirst) {
        if (!leader.mayAct()) {
            end(); // The next leader has the message, and may have redriven it already.
            return null;
        }
        QueuePort target = redrive.target();
        QueueRecord current = vhost.queue(target.name());
        if (current == null || !current.port().equals(target)) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "queue '" + target.name() + "' was deleted");
        }
        return new QueueTarget.Routed(
                Objects.requireNonNull(taken.get(delivery.position())),
                new Route.Target(target, null, RouteVersion.CURRENT));
    }

    @Override
    public void sending(Message message, QueuePort[] queues) {
        forwarder.countSent();
    }

    @Override
    public void answered() {
        forwarder.countAnswer();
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
    public void failed(PublishOutcome outcome, String reason) {
        failure = reason;
        end();
    }

    @Override
    public void ended(@Nullable AmqpException problem) {
        done.accept(new Redrive.Result(returned, missing, failure));
    }
}
