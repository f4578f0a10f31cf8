package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Delay;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.DelayOutput;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.metrics.QueueEvent;
import org.jspecify.annotations.Nullable;

/**
 * Routes the due messages of a delayed exchange, from the internal queue that holds them to the exchange's bindings. It
 * runs on that queue's loop.
 */
final class DelayedPublisher implements DelayOutput, Forwarder.Failures {
    private static final long REPORT_INTERVAL_MILLIS = 60_000;
    private static final Forwarder.Failures AWAIT_EXCHANGE = (outcome, target) -> true;

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final Forwarder forwarder;
    private final Routing firstRouting = Routing.dropping();

    private long quietUntilMillis = Long.MIN_VALUE;

    DelayedPublisher(LeaderContext leader, Forwarder forwarder) {
        this.context = leader.node();
        this.queue = leader.queue();
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.forwarder = forwarder;
    }

    @Override
    public long clockMillis() {
        return loop.clockMillis();
    }

    @Override
    public boolean hasCredit() {
        return !mailbox.isClosed() && forwarder.hasCredit();
    }

    @Override
    public Route route(QueueEntry entry) {
        return route(entry, firstRouting);
    }

    @Override
    public Route reroute(QueueEntry entry) {
        return route(entry, Routing.uncounted());
    }

    private Route route(QueueEntry entry, Routing routing) {
        Message message = Delay.elapsed(entry.message());
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        ExchangeRecord exchange = vhost == null ? null : vhost.exchange(String.valueOf(queue.delayedExchange()));
        if (vhost == null || exchange == null || exchange.waitsForType()) {
            return forwarder.noRoute(message, AWAIT_EXCHANGE);
        }
        vhost.routeDue(exchange, message, routing);
        return forwarder.route(message, routing, routing.queueStream(), this);
    }

    @Override
    public boolean retries(PublishOutcome outcome, @Nullable QueueRecord target) {
        String exchange = "exchange '" + queue.delayedExchange() + "' in vhost '" + queue.vhost() + "'";
        if (target == null) {
            context.counters().drops().count(DropReason.DELAYED_UNROUTABLE, exchange, 1);
        } else if (loop.nowMillis() >= quietUntilMillis) {
            quietUntilMillis = loop.nowMillis() + REPORT_INTERVAL_MILLIS;
            context.queues().report(queue, new QueueEvent.Retrying(exchange, target.name()));
        }
        return target != null;
    }
}
