package io.jumpmq.session.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.ReplyAddresses;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.broker.request.RequestResult;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import io.jumpmq.security.User;
import io.jumpmq.session.DeliveryRequests;
import io.jumpmq.session.Departure;
import io.jumpmq.session.HeldDeliveries;
import io.jumpmq.session.PublishGate;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.messaging.Accepted;
import org.apache.qpid.proton.amqp.messaging.Rejected;
import org.apache.qpid.proton.amqp.messaging.Released;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.amqp.transport.AmqpError;
import org.apache.qpid.proton.amqp.transport.DeliveryState;
import org.apache.qpid.proton.amqp.transport.ErrorCondition;
import org.apache.qpid.proton.amqp.transport.ReceiverSettleMode;
import org.apache.qpid.proton.engine.Delivery;
import org.apache.qpid.proton.engine.Receiver;
import org.jspecify.annotations.Nullable;

/** A link over which a client publishes, either to the link's target or to the address in each message. */
final class PublishingLink implements LinkMachine {
    /** During an alarm, the connection is still read until it holds back this many bytes of published messages. */
    static final long MAX_PARKED_BYTES = 16 << 20;

    /** The link credit that a publisher gets. It is renewed when half has been used. */
    static final int MAX_CREDIT = 2000;

    private static final ErrorCondition FULL =
            new ErrorCondition(AmqpError.RESOURCE_LIMIT_EXCEEDED, "a target queue is full and rejects new messages");
    private static final ErrorCondition LEADER_LOST = new ErrorCondition(
            AmqpError.INTERNAL_ERROR,
            "a target queue's node became unreachable before it confirmed: send the message again, which may "
                    + "duplicate it");

    private final SessionMachine session;
    private final Receiver link;

    /** The link's target; null if each message carries its own address. */
    private final Address.@Nullable Target address;

    /**
     * The target queue, whose deletion closes the link. Null if the target is an exchange or a reply address, or if the
     * link has no target.
     */
    private final @Nullable QueueRecord queue;

    private final ChannelCounters counters;
    private final VirtualHost vhost;
    private final Publisher publisher;
    private final Assembly assembly;
    private final PublishGate gate;
    private int unconfirmed;
    private boolean closed;

    private String lastKey = "";
    private byte[] lastKeyBytes = {};
    private @Nullable MessageHeader lastHeader;

    /**
     * The destination of the last message. It is reused while the exchange name and {@code Admitted.routingVersion()}
     * stay the same.
     */
    private @Nullable Destination destination;

    /**
     * An exchange to which the user may publish.
     *
     * @param topics the topic permissions to check; null if every routing key is allowed
     */
    private record Destination(
            String name,
            long version,
            ExchangeRecord exchange,
            @Nullable Authorization topics) {}

    PublishingLink(SessionMachine session, Receiver link, Target target, Address.@Nullable Target address) {
        this.session = session;
        this.link = link;
        this.address = address;
        this.counters = session.counters();
        this.vhost = session.connection().vhost();
        this.publisher = session.connection().newPublisher();
        this.assembly = new Assembly(session.connection().machine());
        this.gate = session.connection().gate();
        if (address != null && !isRequest(address)) {
            destination(address.exchange()); // Refuses the attach if the user may not publish there.
        }
        this.queue = queue(address);
        open(target);
    }

    private @Nullable QueueRecord queue(Address.@Nullable Target target) {
        return target == null
                        || target.key() == null
                        || !target.exchange().equals(VirtualHost.DEFAULT_EXCHANGE)
                        || ReplyAddresses.isReplyName(target.key())
                ? null
                : vhost.requireQueue(target.key());
    }

    private void open(Target asked) {
        link.setSource(link.getRemoteSource());
        link.setTarget(
                queue == null
                        ? Termini.target(asked, Termini.TOPIC)
                        : Termini.target(asked, asked.getDynamic() ? Termini.TEMPORARY_QUEUE : Termini.QUEUE));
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

    /** Whether the client is in the middle of a message. */
    boolean isReceiving() {
        return assembly.isPartial();
    }

    /**
     * Checks that the user may still publish to the link's target. A link without a target is checked with each message
     * instead.
     */
    @Override
    public void requirePermitted() {
        if (address != null && !isRequest(address)) {
            Authorization authorization = session.connection().authorization();
            authorization.requireExchange(Operation.WRITE, address.exchange());
            ExchangeRecord exchange = vhost.exchange(address.exchange());
            if (exchange != null && address.key() != null) {
                authorization.requireTopic(exchange, Operation.WRITE, address.key());
            }
        }
    }

    @Override
    public void onDelivery(Delivery delivery, ByteBuf payload) {
        ByteBuf encoded = assembly.add(delivery, payload);
        if (encoded != null) {
            link.advance();
            publish(delivery, encoded);
        } else if (delivery.isAborted()) {
            link.advance();
            delivery.settle();
            topUp();
        }
    }

    /** Parses the {@code to} address of a message on a link without a target. */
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
            where = isRequest(to) ? null : destination(to.exchange());
        } catch (AmqpException e) {
            refuse(delivery, e);
            return;
        }
        String key = to.key() == null ? published.subject() : to.key();
        if (where == null) {
            request(delivery, key, published.header());
            return;
        }
        Message message =
                new Message(where.exchange.name(), encoded(key), shared(published.header()), published.body());
        requireTopics(where, message);
        QueuePort[] queues = gate.route(publisher, where.exchange, message);
        HeldDeliveries held = session.connection().ackBarrier().deliveries();
        if (gate.blocks(queues)) {
            Message parked = held.exemptIfCopy(message, session.connection().vhost());
            gate.park(new ParkedMessage(delivery, parked, where, queues), MAX_PARKED_BYTES);
        } else {
            send(delivery, held.exemptIfCopy(message, publisher, queues), where, queues);
        }
    }

    /**
     * Handles an error in a publish. Only this message is rejected if the link has no fixed target, the message is not
     * pre-settled, and the error is not a missing permission. In all other cases the error is rethrown.
     */
    private void refuse(Delivery delivery, AmqpException failure) {
        if (address != null || delivery.remotelySettled() || Conditions.isUnauthorized(failure)) {
            throw failure;
        }
        reject(delivery, Conditions.of(failure));
        topUp();
    }

    private static void requireTopics(Destination where, Message message) {
        if (where.topics != null) {
            where.topics.requireTopics(where.exchange, message);
        }
    }

    /**
     * A message that arrived during an alarm. It is published afterwards even if the client has detached the link by
     * then.
     */
    private final class ParkedMessage implements PublishGate.Parked {
        private final Delivery delivery;
        private final Message message;
        private Destination where;
        private QueuePort[] queues;

        ParkedMessage(Delivery delivery, Message message, Destination where, QueuePort[] queues) {
            this.delivery = delivery;
            this.message = message;
            this.where = where;
            this.queues = queues;
        }

        @Override
        public Message message() {
            return message;
        }

        @Override
        public int channel() {
            return session.number();
        }

        @Override
        public QueuePort[] queues() {
            return queues;
        }

        @Override
        public boolean tryPublish() {
            try {
                if (where.version != session.connection().routingVersion()) {
                    where = destination(where.name);
                    requireTopics(where, message);
                    queues = publisher.reroute(where.exchange, message);
                }
                if (gate.isAlarmFor(queues)) {
                    return false;
                }
                send(delivery, message, where, queues);
            } catch (AmqpException e) {
                session.guard(PublishingLink.this, () -> refuse(delivery, e));
            }
            return true;
        }
    }

    private void send(Delivery delivery, Message message, Destination where, QueuePort[] queues) {
        boolean settled = delivery.remotelySettled();
        counters.published(!settled, message.body().length);
        gate.spend(message, queues);
        if (vhost.isTraced()) {
            session.connection().firehose(session.number()).published(message, Publisher.names(queues));
        }
        if (queues.length == 0 && ReplyAddresses.isReply(where.exchange, message)) {
            reply(delivery, where.exchange, message);
        } else if (queues.length == 0) {
            sendUnrouted(delivery, message, where.exchange);
        } else if (settled) {
            Publisher.countRouted(counters, where.exchange, queues.length);
            delivery.settle();
            publisher.send(message, queues);
        } else {
            Publisher.countRouted(counters, where.exchange, queues.length);
            unconfirmed++;
            publisher.send(message, queues, 0, unconfirmed, (publication, outcome) -> onOutcome(delivery, outcome));
        }
        topUp();
    }

    private void sendUnrouted(Delivery delivery, Message message, ExchangeRecord exchange) {
        boolean isAwaited = !delivery.remotelySettled();
        Publication.Settlement routed = publisher::countIfDropped;
        if (isAwaited) {
            unconfirmed++;
            routed = (publication, outcome) -> onOutcome(delivery, outcome);
        } else {
            delivery.settle();
        }
        publisher.sendUnrouted(counters, exchange, message, 0, routed, () -> {
            publisher.countUnroutable(counters, exchange, isAwaited, false);
            if (isAwaited) {
                onOutcome(delivery, PublishOutcome.UNROUTABLE);
            }
        });
        requireQueue();
    }

    /**
     * Encodes a routing key. A repeated key returns the same array, which speeds up {@link Publisher#route}.
     *
     * @throws AmqpException COMMAND_INVALID if the key exceeds 255 bytes, the limit of the store and of AMQP 0-9-1
     */
    private byte[] encoded(@Nullable String key) {
        String wanted = key == null ? "" : key;
        if (!lastKey.equals(wanted)) {
            byte[] bytes = wanted.getBytes(UTF_8);
            if (bytes.length > ShortString.MAX_BYTES) {
                throw new AmqpException(
                        ReplyCode.COMMAND_INVALID, "a routing key must be at most 255 bytes, not " + bytes.length);
            }
            lastKey = wanted;
            lastKeyBytes = bytes;
        }
        return lastKeyBytes;
    }

    /** Returns the previous message's header if this one is equal, so that the messages share one copy. */
    private MessageHeader shared(MessageHeader header) {
        if (lastHeader == null || !Arrays.equals(lastHeader.encoded(), header.encoded())) {
            lastHeader = header;
        }
        return lastHeader;
    }

    /** Sends a direct reply. The delivery is accepted if the requester is still consuming, on any node. */
    private void reply(Delivery delivery, ExchangeRecord exchange, Message message) {
        ReplyAddresses replies = session.connection().context().broker().replies();
        gate.spend(message, replies);
        replies.deliver(session.loop(), message, session.<Boolean>guarded(this, reached -> {
            ReplyAddresses.count(counters, exchange, reached, !delivery.remotelySettled());
            settle(delivery, reached ? Accepted.getInstance() : Released.getInstance());
        }));
    }

    /** A worker's request needs no permission, and no alarm blocks it. */
    private static boolean isRequest(Address.Target target) {
        return target.exchange().equals(VirtualHost.DELIVERY_EXCHANGE);
    }

    /** Handles a worker's request. Unless it takes effect, it is rejected with the cause, and the link stays open. */
    private void request(Delivery delivery, @Nullable String key, MessageHeader header) {
        DeliveryRequest.Verb verb = key == null ? null : DeliveryRequests.verb(key);
        DeliveryRequest asked = verb == null ? null : DeliveryRequests.read(verb, header);
        unconfirmed++;
        if (asked == null) {
            onResult(delivery, verb, verb == null ? RequestResult.UNKNOWN_VERB : RequestResult.INVALID_TIME);
        } else {
            Receipt receipt = Receipt.parse(header.header(DeliveryRequests.RECEIPT));
            DeliveryRequests.send(session.connection(), receipt, asked, result -> onResult(delivery, verb, result));
        }
    }

    private void onResult(Delivery delivery, DeliveryRequest.@Nullable Verb verb, RequestResult result) {
        DeliveryRequests.note(session.connection(), verb, result);
        unconfirmed--;
        if (result == RequestResult.DONE) {
            settle(delivery, Accepted.getInstance());
        } else {
            reject(delivery, new ErrorCondition(AmqpError.PRECONDITION_FAILED, result.cause()));
        }
        topUp();
        session.connection().flushLater();
    }

    private void requireOwnName(@Nullable String userId) {
        Principal user = session.connection().user();
        if (userId != null && !userId.equals(user.name()) && !user.tags().contains(User.IMPERSONATOR)) {
            throw new ConditionException(
                    AmqpError.UNAUTHORIZED_ACCESS,
                    "user_id property set to '" + userId + "' but authenticated user was '" + user.name() + "'");
        }
    }

    private Destination destination(String name) {
        Destination known = destination;
        long version = session.connection().routingVersion();
        if (known != null && known.version == version && known.name.equals(name)) {
            return known;
        }
        ExchangeRecord exchange = vhost.requireExchange(name);
        if (exchange.internal()) {
            throw new ConditionException(AmqpError.UNAUTHORIZED_ACCESS, "cannot publish to internal " + exchange);
        }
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

    /** Settles a message once all its queues have answered. An unreachable queue is treated like a missing one. */
    private void onOutcome(Delivery delivery, PublishOutcome outcome) {
        if (closed) {
            return;
        }
        session.connection().onPublished(outcome);
        unconfirmed--;
        counters.confirmed(outcome == PublishOutcome.ACCEPTED ? 1 : 0);
        switch (outcome) {
            case ACCEPTED -> settle(delivery, Accepted.getInstance());
            case REFUSED -> reject(delivery, FULL);
            case UNKNOWN -> reject(delivery, LEADER_LOST);
            case UNROUTABLE, UNREACHABLE, DELETED, STALE -> settle(delivery, Released.getInstance());
        }
        topUp();
        session.connection().flushLater();
    }

    private void reject(Delivery delivery, ErrorCondition why) {
        Rejected rejected = new Rejected();
        rejected.setError(why);
        settle(delivery, rejected);
    }

    private void settle(Delivery delivery, DeliveryState outcome) {
        if (!closed) {
            delivery.disposition(outcome);
            delivery.settle();
        }
    }

    /** Renews the link credit once half is used, unless too many messages are still unconfirmed. */
    private void topUp() {
        if (!closed && link.getCredit() <= MAX_CREDIT / 2 && unconfirmed <= MAX_CREDIT) {
            link.flow(MAX_CREDIT - link.getCredit());
        }
    }

    @Override
    public void close(Departure departure, Runnable then) {
        closed = true;
        assembly.abandon();
        session.declarations().withdraw(link, then);
    }
}
