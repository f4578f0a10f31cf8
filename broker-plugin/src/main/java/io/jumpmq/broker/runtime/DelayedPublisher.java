package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Delay;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.DelayOutput;
import io.jumpmq.broker.queue.PublishOutcome;
import io.jumpmq.broker.queue.QueueEntry;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.metrics.DropReason;
import io.jumpmq.metrics.QueueEvent;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Routes the due messages of a holding queue through its delayed exchange. On the queue's loop. */
final class DelayedPublisher implements DelayOutput {
    private static final long REPORT_INTERVAL_MILLIS = 60_000;

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final Forwarder forwarder;
    private final VirtualHost.Routing routing = new VirtualHost.Routing();

    /** The destinations that have failed since the last retry. A later message must not overtake the failed one there. */
    private final Set<QueuePort> failed = new HashSet<>();

    private long quietUntilMillis = Long.MIN_VALUE;

    DelayedPublisher(QueueContext context, QueueRecord queue, Loop loop, QueueMailbox mailbox, Forwarder forwarder) {
        this.context = context;
        this.queue = queue;
        this.loop = loop;
        this.mailbox = mailbox;
        this.forwarder = forwarder;
    }

    @Override
    public long wallMillis() {
        return loop.wallMillis();
    }

    @Override
    public boolean hasCredit() {
        return !mailbox.isClosed() && forwarder.hasCredit();
    }

    @Override
    public void retry() {
        failed.clear();
    }

    @Override
    public void release(QueueEntry entry, Answer answer) {
        VirtualHost vhost = context.commands().catalog().vhost(queue.vhost());
        ExchangeRecord exchange = vhost == null ? null : vhost.exchange(String.valueOf(queue.delayedExchange()));
        if (vhost == null || exchange == null || exchange.waitsForType()) {
            mailbox.send(loop, () -> answer.answered(entry, false, loop.nowMillis()));
        } else {
            Message message = Delay.elapsed(entry.message());
            forwarder.send(entry, message, new Release(entry, message, vhost, exchange, answer));
        }
    }

    private final class Release implements Forwarder.Job {
        private final QueueEntry entry;
        private final Message message;
        private final VirtualHost vhost;
        private final ExchangeRecord exchange;
        private final Answer answer;

        Release(QueueEntry entry, Message message, VirtualHost vhost, ExchangeRecord exchange, Answer answer) {
            this.entry = entry;
            this.message = message;
            this.vhost = vhost;
            this.exchange = exchange;
            this.answer = answer;
        }

        @Override
        public List<QueuePort> route() {
            vhost.routeDue(exchange, message, routing);
            return IntStream.range(0, routing.queues().size())
                    .mapToObj(i -> routing.queues().get(i).port())
                    .toList();
        }

        @Override
        public boolean defers(QueuePort target) {
            return failed.contains(target);
        }

        @Override
        public void failedAt(QueuePort target) {
            failed.add(target);
            if (loop.nowMillis() >= quietUntilMillis) {
                quietUntilMillis = loop.nowMillis() + REPORT_INTERVAL_MILLIS;
                context.queues().report(queue, new QueueEvent.Retrying(exchange.toString(), target.name()));
            }
        }

        @Override
        public void answered(PublishOutcome worst) {
            boolean isUnroutable = worst == PublishOutcome.UNROUTABLE;
            boolean isDone = isUnroutable || worst == PublishOutcome.ACCEPTED;
            if (isUnroutable) {
                context.counters().drops().count(DropReason.DELAYED_UNROUTABLE, exchange, 1);
            }
            if (isDone) {
                forwarder.forget(entry);
            }
            answer.answered(entry, isDone, loop.nowMillis());
        }
    }
}
