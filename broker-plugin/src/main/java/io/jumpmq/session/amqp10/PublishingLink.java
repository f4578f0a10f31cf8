package io.jumpmq.session.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Publisher;
import io.jumpmq.broker.ReplyAddresses;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.PublishOutcome;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.User;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.Rejected;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.transport.AmqpError;
import org.apache.qpid.proton.amqp.transport.DeliveryState;
import org.apache.qpid.proton.amqp.transport.ErrorCondition;
import org.apache.qpid.proton.amqp.transport.ReceiverSettleMode;
import org.apache.qpid.proton.engine.Delivery;
import org.apache.qpid.proton.engine.Receiver;
import org.jspecify.annotations.Nullable;

/** A link over which a client publishes: to one exchange, or where each message says. */
final class PublishingLink implements LinkMachine {
    /** How many messages a client may send before it has to hear of more credit; it hears of it at half. */
    static final int MAX_CREDIT = 2000;

    private static final ErrorCondition FULL =
            new ErrorCondition(AmqpError.RESOURCE_LIMIT_EXCEEDED, "a queue is full, and refuses new messages");
    private static final ErrorCondition HOME_LOST = new ErrorCondition(
            AmqpError.INTERNAL_ERROR,
            "a queue's node was lost before it answered: send the message again, which may duplicate it");

    private final SessionMachine session;
    private final Receiver link;

    /** Null: each message says where it goes. */
    private final Address.@Nullable Target address;

    /** The queue that it is for, and ends with; null: it is for an exchange, for whoever waits for a reply, or for none of them alone. */
    private final @Nullable QueueRecord queue;

    private final ChannelCounters counters;
    private final Catalog catalog;
    private final VirtualHost vhost;
    private final Publisher publisher;
    private final Assembly assembly;
    private int unconfirmed;
    private boolean closed;

    private String lastKey = "";
    private byte[] lastKeyBytes = {};
    private @Nullable MessageHeader lastHeader;

    /** Where the last message went, good while nothing has changed. */
    private @Nullable Destination destination;

    /**
     * An exchange to which the user may publish.
     *
     * @param topics null: with any routing key
     */
    private record Destination(
            String name,
            long version,
            ExchangeRecord exchange,
            @Nullable Authorization topics) {}

    PublishingLink(SessionMachine session, Receiver link, Address.@Nullable Target address) {
        this.session = session;
        this.link = link;
        this.address = address;
        this.counters = session.counters();
        this.catalog = session.connection().context().broker().catalog();
        this.vhost = session.connection().vhost();
        this.publisher = new Publisher(catalog, vhost, session.loop());
        this.assembly = new Assembly(session.connection().machine());
        if (address != null) {
            destination(address.exchange()); // Whoever may not publish is told at once.
        }
        this.queue = queue(address);
        open();
    }

    private @Nullable QueueRecord queue(Address.@Nullable Target target) {
        return target == null
                        || target.key() == null
                        || !target.exchange().equals(VirtualHost.DEFAULT_EXCHANGE)
                        || ReplyAddresses.isReplyName(target.key())
                ? null
                : vhost.requireQueue(target.key());
    }

    private void open() {
        link.setSource(link.getRemoteSource());
        link.setTarget(link.getRemoteTarget());
        link.setSenderSettleMode(link.getRemoteSenderSettleMode());
        link.setReceiverSettleMode(ReceiverSettleMode.FIRST);
        link.setMaxMessageSize(
                UnsignedLong.valueOf(session.connection().machine().largestMessage()));
        link.open();
        link.flow(MAX_CREDIT);
    }

    @Override
    public SessionMachine session() {
        return session;
    }

    @Override
    public Receiver link() {
        return link;
    }

    int unconfirmed() {
        return unconfirmed;
    }

    @Override
    public void onDelivery(Delivery delivery, ByteBuf payload) {
        if (link.current() != delivery) {
            delivery.settle(); // The client has done so before it had heard what became of it.
            return;
        }
        session.connection().flow().beginPublish();
        ByteBuf encoded = assembly.add(delivery, payload);
        if (encoded != null) {
            link.advance();
            publish(delivery, encoded);
        } else if (delivery.isAborted()) {
            link.advance();
            delivery.settle();
        }
        topUp();
    }

    /** Where a message goes that says so itself. */
    private Address.Target target(@Nullable String to) {
        Address.requirePermitted(to, session.connection().context().settings());
        return Address.to(to);
    }

    private void publish(Delivery delivery, ByteBuf encoded) {
        Amqp10Format.Published published = Amqp10Format.read(encoded);
        requireOwnName(published.userId());
        Address.Target to;
        Destination where;
        try {
            to = address == null ? target(published.to()) : address;
            where = destination(to.exchange());
        } catch (AmqpException e) {
            if (address != null || delivery.remotelySettled() || e.reply() == ReplyCode.ACCESS_REFUSED) {
                throw e;
            }
            reject(delivery, Conditions.of(e)); // Other messages go elsewhere.
            return;
        }
        String key = to.key() == null ? published.subject() : to.key();
        Message message =
                new Message(where.exchange.name(), encoded(key), shared(published.header()), published.body());
        if (where.topics != null) {
            where.topics.requireTopics(where.exchange, message);
        }
        boolean settled = delivery.remotelySettled();
        counters.published(!settled, message.body().length);
        QueuePort[] queues = publisher.route(where.exchange, message);
        session.connection().flow().publishing(message, queues);
        if (vhost.isTraced()) {
            session.connection().firehose(session.number()).published(message, Publisher.names(queues));
        }
        if (!Publisher.count(counters, where.exchange, queues, !settled)) {
            settle(delivery, isReply(where.exchange, message) ? Accepted.getInstance() : Released.getInstance());
            requireQueue();
            return;
        }
        if (settled) {
            delivery.settle();
            publisher.send(message, queues);
        } else {
            unconfirmed++;
            publisher.send(message, queues, 0, unconfirmed, (publication, outcome) -> onOutcome(delivery, outcome));
        }
    }

    /**
     * A key as bytes; the same array if it is the same as before, as {@link Publisher#route} likes it.
     *
     * @throws AmqpException COMMAND_INVALID when it is longer than the store and the other protocol can write it
     */
    private byte[] encoded(@Nullable String key) {
        String wanted = key == null ? "" : key;
        if (!lastKey.equals(wanted)) {
            byte[] bytes = wanted.getBytes(UTF_8);
            if (bytes.length > ShortString.MAX_BYTES) {
                throw new AmqpException(
                        ReplyCode.COMMAND_INVALID, "a routing key has at most 255 bytes, not " + bytes.length);
            }
            lastKey = wanted;
            lastKeyBytes = bytes;
        }
        return lastKeyBytes;
    }

    /** The last message's header, if this one says the same: it takes memory once then. */
    private MessageHeader shared(MessageHeader header) {
        if (lastHeader == null || !Arrays.equals(lastHeader.encoded(), header.encoded())) {
            lastHeader = header;
        }
        return lastHeader;
    }

    /** Sends a message to whoever waits for direct replies there. Returns whether somebody does. */
    private boolean isReply(ExchangeRecord exchange, Message message) {
        var replies = session.connection().context().broker().replies();
        boolean waits =
                exchange.name().equals(VirtualHost.DEFAULT_EXCHANGE) && replies.isOpen(message.routingKeyText());
        if (waits) {
            replies.deliver(session.loop(), message);
        }
        return waits;
    }

    private void requireOwnName(@Nullable String userId) {
        User user = session.connection().user();
        if (userId != null && !userId.equals(user.name()) && !user.tags().contains(User.IMPERSONATOR)) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED,
                    "user_id property set to '" + userId + "' but authenticated user was '" + user.name() + "'");
        }
    }

    private Destination destination(String name) {
        Destination known = destination;
        long version = catalog.routingVersion();
        if (known != null && known.version == version && known.name.equals(name)) {
            return known;
        }
        ExchangeRecord exchange = vhost.requireExchange(name);
        Authorization.requirePublishable(exchange);
        Authorization authorization = session.connection().authorization();
        authorization.requireExchange(Operation.WRITE, exchange.name());
        Destination found = new Destination(
                name, version, exchange, authorization.isBoundByTopics(exchange) ? authorization : null);
        destination = found;
        return found;
    }

    @Override
    public void onTick(long nowMillis) {
        requireQueue();
    }

    private void requireQueue() {
        if (queue != null && vhost.queue(queue.name()) == null) {
            throw new ConditionException(AmqpError.RESOURCE_DELETED, queue + " was deleted");
        }
    }

    /** All queues have answered. A queue that cannot be reached is as good as none. */
    private void onOutcome(Delivery delivery, PublishOutcome outcome) {
        if (closed) {
            return;
        }
        unconfirmed--;
        counters.confirmed(outcome == PublishOutcome.ACCEPTED ? 1 : 0);
        switch (outcome) {
            case ACCEPTED -> settle(delivery, Accepted.getInstance());
            case REFUSED -> reject(delivery, FULL);
            case UNKNOWN -> reject(delivery, HOME_LOST);
            case UNREACHABLE -> settle(delivery, Released.getInstance());
        }
        topUp();
        session.connection().flushLater();
    }

    private static void reject(Delivery delivery, ErrorCondition why) {
        Rejected rejected = new Rejected();
        rejected.setError(why);
        settle(delivery, rejected);
    }

    private static void settle(Delivery delivery, DeliveryState outcome) {
        delivery.disposition(outcome);
        delivery.settle();
    }

    /** Lets more come when half of it has, unless the broker is behind with what came. */
    private void topUp() {
        if (!closed && link.getCredit() <= MAX_CREDIT / 2 && unconfirmed <= MAX_CREDIT) {
            link.flow(MAX_CREDIT - link.getCredit());
        }
    }

    @Override
    public void close(Runnable then) {
        closed = true;
        assembly.abandon();
        session.declarations().withdraw(link, then);
    }
}
