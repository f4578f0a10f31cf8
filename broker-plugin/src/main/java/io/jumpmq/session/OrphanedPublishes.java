package io.jumpmq.session;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Firehose;
import io.jumpmq.broker.ReplyAddresses;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.flow.CreditAccount;
import io.jumpmq.broker.flow.Signal;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a connection had received but not published when it ended, usually because of an alarm. They are
 * published in order once no alarm blocks them, with the bindings and permissions that apply by then. A message that
 * cannot be kept or published is counted as dropped. Belongs to the connection's loop, but keeps no reference to the
 * connection, so that the connection can be garbage collected.
 */
final class OrphanedPublishes implements Publisher.Watcher {
    /**
     * The approximate memory of this object and its {@link Publisher}. It is added to the size of the first message.
     */
    private static final int OVERHEAD_BYTES = 2 << 10;

    /** How often blocked messages are retried. A new binding can route a message away from the node with the alarm. */
    private static final long RETRY_MILLIS = 1_000;

    private record Orphan(Message message, int channel, long bytes) {}

    private final Broker broker;
    private final Loop loop;
    private final VirtualHost vhost;
    private final Principal user;
    private final String connectionName;
    private final Publisher publisher;
    private final CreditAccount credit;
    private final Signal.Watch alarmWatch;
    private final ArrayDeque<Orphan> orphans = new ArrayDeque<>(1);
    private Timer retry = Timer.NONE;

    /**
     * After one message has been dropped for lack of memory, later ones are dropped too, so that the published sequence
     * has no gaps.
     */
    private boolean isFull;

    OrphanedPublishes(Admission admission) {
        this.broker = admission.context().broker();
        this.loop = admission.context().loop();
        this.vhost = admission.vhost();
        this.user = admission.user();
        this.connectionName = admission.context().name();
        this.publisher = broker.routers().publisher(broker, vhost, loop, this);
        this.credit = new CreditAccount(
                broker.backpressure().credits(loop), 0, () -> loop.submit(OrphanedPublishes::publishAll, this));
        this.alarmWatch = broker.backpressure().alarmChanges().watch(loop, this::publishAll);
    }

    void add(Message message, int channel) {
        long bytes = message.footprint() + (orphans.isEmpty() ? (long) OVERHEAD_BYTES : 0);
        isFull = isFull || !broker.memory().connections().tryAddOrphan(bytes);
        if (isFull) {
            countDrop();
        } else {
            orphans.add(new Orphan(message, channel, bytes));
        }
    }

    /** Starts to publish. No message may be added afterwards. */
    void start() {
        alarmWatch.start();
    }

    private void publishAll() {
        retry.cancel();
        while (!orphans.isEmpty() && !credit.isBlocked() && !loop.isTurnFull() && tryPublish(orphans.element())) {
            broker.memory().connections().removeOrphan(orphans.remove().bytes);
        }
        if (orphans.isEmpty()) {
            alarmWatch.stop();
        } else {
            retry = loop.schedule(this::publishAll, loop.isTurnFull() ? 0 : RETRY_MILLIS);
        }
    }

    /** Publishes one message, or returns false if an alarm blocks it. */
    private boolean tryPublish(Orphan orphan) {
        Message message = orphan.message;
        try {
            ExchangeRecord exchange = requirePermitted(message);
            QueuePort[] queues = publisher.reroute(exchange, message);
            if (!broker.backpressure().alarmFor(queues).isEmpty()) {
                return false;
            }
            if (vhost.isTraced()) {
                new Firehose(broker, loop, vhost, connectionName, orphan.channel, user.name())
                        .published(message, Publisher.names(queues));
            }
            send(exchange, message, queues);
        } catch (AmqpException refused) {
            countDrop();
        }
        return true;
    }

    private ExchangeRecord requirePermitted(Message message) {
        if (broker.catalog().vhost(vhost.name()) != vhost) {
            throw new AmqpException(ReplyCode.NOT_FOUND, "vhost '" + vhost.name() + "' was deleted");
        }
        ExchangeRecord exchange = vhost.requireExchange(message.exchange());
        Authorization.requirePublishable(exchange);
        Authorization authorization = Authorization.now(broker.catalog(), vhost, user);
        authorization.requireExchange(Operation.WRITE, exchange.name());
        if (authorization.isBoundByTopics(exchange)) {
            authorization.requireTopics(exchange, message);
        }
        return exchange;
    }

    private void send(ExchangeRecord exchange, Message message, QueuePort[] queues) {
        ChannelCounters counters = broker.counters().channels(loop, vhost);
        counters.published(false, message.body().length);
        for (QueuePort queue : queues) {
            credit.spend(queue, message.footprint());
        }
        if (queues.length > 0) {
            Publisher.countRouted(counters, exchange, queues.length);
            publisher.send(message, queues);
        } else if (ReplyAddresses.isReply(exchange, message)) {
            ReplyAddresses replies = broker.replies();
            credit.spend(replies, message.footprint());
            ReplyAddresses.count(counters, exchange, replies.isOpen(message.routingKeyText()), false);
            replies.deliver(loop, message);
        } else {
            publisher.sendUnrouted(
                    counters,
                    exchange,
                    message,
                    0,
                    publisher::countIfDropped,
                    () -> publisher.countUnroutable(counters, exchange, false, false));
        }
    }

    private void countDrop() {
        broker.counters().drops().count(DropReason.PUBLISHER_GONE, connectionName, 1);
    }

    @Override
    public Publication.@Nullable Settlement watch(boolean expectsConfirm) {
        return null;
    }

    @Override
    public void held(long bytes) {
        credit.hold(bytes);
    }
}
