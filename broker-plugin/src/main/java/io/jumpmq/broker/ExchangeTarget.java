package io.jumpmq.broker;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.RouteBuffer;
import io.jumpmq.broker.fence.Route;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.RemainingTtl;
import io.jumpmq.broker.queue.dedup.Exemption;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.broker.transfer.Pacing;
import io.jumpmq.broker.transfer.QueueTarget;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.broker.transfer.Transfer.Sending;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.value.AmqpException;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The destination of a {@link Transfer}, such as a shovel or an operator's move of messages: it publishes each message
 * to an exchange of this broker. A message that has no queue counts as failed.
 */
public final class ExchangeTarget implements Transfer.Target, QueueTarget.Sender {
    private final Broker broker;
    private final VirtualHost vhost;
    private final Firehose firehose;
    private final ChannelCounters counters;
    private final Publisher publisher;
    private final boolean isCopy;
    private final Function<Delivery, Message> prepare;
    private final Predicate<QueueRecord> needsKey;
    private final QueueTarget queues;
    private final Routing routing = new Routing();
    private final Routing rerouting = Routing.uncounted();

    /**
     * Creates a target.
     *
     * @param firehose traces the publishes, and also supplies the broker, loop, virtual host and user for them
     * @param pacing the flow control; null for a short batch, which must not wait for credit or an alarm
     * @param isCopy whether the messages come from this cluster, so that deduplication must not discard them
     * @param prepare returns the message to publish, with its exchange, or throws an {@link AmqpException} to refuse it
     */
    public ExchangeTarget(
            Firehose firehose, @Nullable Pacing pacing, boolean isCopy, Function<Delivery, Message> prepare) {
        this(firehose, pacing, isCopy, prepare, ExchangeTarget::hashesRoutingKey);
    }

    private ExchangeTarget(
            Firehose firehose,
            @Nullable Pacing pacing,
            boolean isCopy,
            Function<Delivery, Message> prepare,
            Predicate<QueueRecord> needsKey) {
        this.broker = firehose.broker();
        this.vhost = firehose.vhost();
        this.firehose = firehose;
        this.counters = broker.counters().channels(firehose.from(), vhost);
        this.publisher = broker.routers().publisher(broker, vhost, firehose.from(), expectsConfirm -> null);
        this.isCopy = isCopy;
        this.prepare = prepare;
        this.needsKey = needsKey;
        this.queues = new QueueTarget(
                firehose.from(), broker.catalog(), broker.routers().routes(broker), pacing, this);
    }

    /** The target of an operator's move. The messages keep their keys in any queue, since they may be moved back. */
    static ExchangeTarget ofMove(Firehose firehose, Function<Delivery, Message> prepare) {
        return new ExchangeTarget(firehose, null, /* isCopy= */ true, prepare, queue -> true);
    }

    @Override
    public void start(Transfer transfer) {
        queues.start(transfer);
    }

    @Override
    public Sending send(Delivery delivery, Transfer.Answer answer) {
        return queues.send(delivery, answer);
    }

    @Override
    public void stop() {
        queues.stop();
    }

    @Override
    public QueueTarget.Routed route(Delivery delivery, boolean isFirst) {
        Message message = RemainingTtl.detach(prepare.apply(delivery));
        Routing found = isFirst ? routing : rerouting;
        vhost.route(vhost.requireExchange(message.exchange()), message, found);
        firehose.from().countWork(found.steps());
        Route route = Route.of(broker.catalog().routingVersion(), found);
        Message keyed = withOwnKey(message, delivery.message(), found.queues());
        return new QueueTarget.Routed(isCopy ? exempt(keyed, found.queues()) : keyed, route.targets());
    }

    /**
     * Restores the routing key of a message that the default exchange has routed to a queue that needs it. An elastic queue would
     * otherwise take its own name for the key of every message. A key that was itself only a queue's name is not
     * restored, so that such a message stays in order with those that clients send to the new name.
     */
    private Message withOwnKey(Message routed, Message original, RouteBuffer<QueueRecord> targets) {
        boolean losesKey = routed.exchange().equals(VirtualHost.DEFAULT_EXCHANGE) && anyMatch(targets, needsKey);
        return losesKey && !namesQueue(original)
                ? new Message(routed.exchange(), original.routingKey(), routed.header(), routed.body())
                : routed;
    }

    private static boolean hashesRoutingKey(QueueRecord queue) {
        ElasticSettings elastic = queue.settings().elastic();
        return elastic != null && elastic.hashHeader() == null && elastic.hashProperty() == null;
    }

    /** Whether a message names a queue by way of the default exchange. */
    private boolean namesQueue(Message message) {
        return message.exchange().equals(VirtualHost.DEFAULT_EXCHANGE) && vhost.queue(message.routingKeyText()) != null;
    }

    private static Message exempt(Message message, RouteBuffer<QueueRecord> targets) {
        return anyMatch(targets, ExchangeTarget::mayDeduplicate) ? Exemption.grant(message) : message;
    }

    /** A delayed exchange's queue counts, because it routes the message again later. */
    private static boolean mayDeduplicate(QueueRecord queue) {
        return queue.isHolding() || queue.settings().deduplication().isEnabled();
    }

    private static boolean anyMatch(RouteBuffer<QueueRecord> targets, Predicate<QueueRecord> test) {
        for (int i = 0; i < targets.size(); i++) {
            if (test.test(targets.get(i))) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void sending(Message message, QueuePort[] targets) {
        counters.published(false, message.bodyBytes());
        if (vhost.isTraced()) {
            firehose.published(message, Publisher.names(targets));
        }
        ExchangeRecord exchange = vhost.exchange(message.exchange());
        if (exchange != null && targets.length == 0) {
            publisher.countUnroutable(counters, exchange, false, /* isNacked= */ true);
        } else if (exchange != null) {
            Publisher.countRouted(counters, exchange, targets.length);
        }
    }
}
