package io.jumpmq.broker;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.dedup.Exemption;
import io.jumpmq.broker.queue.dedup.MessageId;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.broker.transfer.Pacing;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.broker.transfer.Transfer.Sending;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The destination of a {@link Transfer}, such as a shovel or an operator's move of messages: it publishes each message
 * to an exchange of this broker. A message that no queue accepts counts as failed.
 */
public final class ExchangeTarget implements Transfer.Target {
    private final Broker broker;
    private final VirtualHost vhost;
    private final Firehose firehose;
    private final ChannelCounters counters;
    private final Publisher publisher;
    private final @Nullable Pacing pacing;
    private final boolean isCopy;
    private final Function<Delivery, Message> prepare;
    private @Nullable Transfer transfer;

    /** The catalog's routing version when the messages in flight were routed. */
    private long version = -1;

    /** The last message that was routed but had to wait. Ring statistics must not count it again when it is retried. */
    private @Nullable Delivery blocked;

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
        this.broker = firehose.broker();
        this.vhost = firehose.vhost();
        this.firehose = firehose;
        this.counters = ChannelCounters.ofChannel(broker.counters().channels(firehose.from()));
        this.publisher = broker.routers().publisher(broker, vhost, firehose.from(), expectsConfirm -> null);
        this.pacing = pacing;
        this.isCopy = isCopy;
        this.prepare = prepare;
    }

    @Override
    public void start(Transfer started) {
        transfer = started;
        if (pacing != null) {
            pacing.start(started);
        }
    }

    @Override
    public Sending send(Delivery delivery, Transfer.Answer answer) {
        Message message = prepare.apply(delivery);
        ExchangeRecord exchange = vhost.requireExchange(message.exchange());
        QueuePort[] queues =
                delivery.equals(blocked) ? publisher.reroute(exchange, message) : publisher.route(exchange, message);
        if (mayOvertake() || (pacing != null && !pacing.admit(message, queues))) {
            blocked = delivery;
            return Sending.BLOCKED;
        }
        blocked = null;
        publish(exchange, isCopy ? exempt(message, queues) : message, queues, answer);
        return mayRefuse(queues) ? Sending.ALONE : Sending.SENT;
    }

    /**
     * Whether the next message could overtake one in flight, because the routes have changed. The earlier message may
     * fail at a deleted queue and be sent again, after the next one has reached another queue.
     */
    private boolean mayOvertake() {
        long now = broker.catalog().routingVersion();
        if (now != version && Objects.requireNonNull(transfer).inFlight() > 1) {
            return true;
        }
        version = now;
        return false;
    }

    private boolean mayRefuse(QueuePort[] queues) {
        for (QueuePort port : queues) {
            QueueRecord queue = vhost.queue(port.name());
            if (queue == null || queue.settings().mayRefuse()) {
                return true;
            }
        }
        return queues.length == 0;
    }

    private Message exempt(Message message, QueuePort[] queues) {
        Set<IdSource> sources = publisher.idSources(queues);
        if (sources.isEmpty()) {
            return message;
        } else if (broker.catalog().cluster().allKnow(ClusterRecord.EXEMPTIONS)) {
            return Exemption.grant(message);
        } else if (sources.stream().anyMatch(source -> MessageId.of(message.header(), source) != null)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "a node of an earlier release could discard it as a duplicate: finish the upgrade first");
        }
        return message;
    }

    private void publish(ExchangeRecord exchange, Message message, QueuePort[] queues, Transfer.Answer answer) {
        counters.published(false, message.bodyBytes());
        if (vhost.isTraced()) {
            firehose.published(message, Publisher.names(queues));
        }
        Publication.Settlement settlement = (sent, outcome) -> {
            if (outcome == PublishOutcome.ACCEPTED) {
                answer.accepted();
            } else {
                answer.failed(outcome, whyNot(outcome));
            }
        };
        if (queues.length == 0) {
            publisher.sendUnrouted(counters, exchange, message, 0, settlement, () -> {
                publisher.countUnroutable(counters, exchange, false, /* isNacked= */ true);
                answer.failed(PublishOutcome.UNROUTABLE, whyNot(PublishOutcome.UNROUTABLE));
            });
        } else {
            Publisher.countRouted(counters, exchange, queues.length);
            publisher.transfer(message, queues, settlement);
        }
    }

    static String whyNot(PublishOutcome outcome) {
        return switch (outcome) {
            case UNROUTABLE -> "no queue takes it from there";
            case REFUSED -> "a queue refuses it: it is full";
            case DELETED -> "its queue was deleted";
            default -> "a queue cannot be reached, and may have it or not";
        };
    }

    @Override
    public void stop() {
        if (pacing != null) {
            pacing.stop();
        }
    }
}
