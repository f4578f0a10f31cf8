package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.amqp.EncodedProperties;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.ReplyAddresses;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.security.Principal;
import io.jumpmq.security.User;
import io.jumpmq.session.HeldDeliveries;
import io.jumpmq.session.PublishGate;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.math.BigInteger;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Handles a channel's publishes, from basic.publish to the confirm or return. Belongs to its connection's loop. */
final class ChannelPublishing {
    /** The largest valid expiration: ten years, in milliseconds. */
    private static final BigInteger MAX_EXPIRATION = BigInteger.valueOf(315_360_000_000L);

    private final ChannelMachine channel;
    private final OpenConnection connection;
    private final DirectReplies replies;
    private final ChannelRequests requests;
    private final ContentWriter writer;
    private final ChannelCounters counters;
    private final Publisher publisher;
    private final Publication.Settlement confirmed = this::onConfirmed;
    private final Publication.Settlement mandatoryConfirmed = this::onMandatoryConfirmed;
    private final Publication.Settlement mandatorySettled = this::onMandatorySettled;

    /** The arguments of the basic.publish whose content is being received. */
    private final PublishArguments arguments = new PublishArguments();

    /**
     * The target of the last publish. It is reused while the exchange name and {@code Admitted.routingVersion()} stay
     * the same.
     */
    private @Nullable Target target;

    /**
     * An exchange to which the user may publish.
     *
     * @param topics the topic permissions to check; null if every routing key is allowed
     */
    @SuppressWarnings("ArrayRecordComponent") // The array is compared by identity.
    private record Target(
            byte[] name,
            long version,
            ExchangeRecord exchange,
            @Nullable Authorization topics) {}

    ChannelPublishing(
            ChannelMachine channel,
            OpenConnection connection,
            DirectReplies replies,
            ChannelRequests requests,
            ContentWriter writer,
            ChannelCounters counters) {
        this.channel = channel;
        this.connection = connection;
        this.replies = replies;
        this.requests = requests;
        this.writer = writer;
        this.counters = counters;
        this.publisher = connection.newPublisher();
    }

    /** Reads the arguments of basic.publish. {@link #publish} follows when the content is complete. */
    void onPublish(ByteBuf in, int index, int length) {
        arguments.read(in, index, length);
        if (!ChannelRequests.isRequest(arguments)) {
            connection.gate().beginPublish();
        }
    }

    /** Routes and publishes a message whose content is complete. */
    void publish(ContentAssembly content) {
        if (ChannelRequests.isRequest(arguments)) {
            requests.onRequest(
                    new Message(
                            VirtualHost.DELIVERY_EXCHANGE,
                            arguments.routingKey(),
                            content.header(),
                            content.takeBody()),
                    arguments.isMandatory());
            return;
        }
        Target to = target();
        Message message =
                new Message(to.exchange.name(), arguments.routingKey(), admitted(content.header()), content.takeBody());
        if (to.topics != null) {
            to.topics.requireTopics(to.exchange, message);
        }
        if (arguments.isImmediate()) {
            throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "immediate=true");
        }
        QueuePort[] queues = connection.gate().route(publisher, to.exchange, message);
        HeldDeliveries held = connection.ackBarrier().deliveries();
        if (connection.gate().blocks(queues)) {
            connection.gate().park(new ParkedMessage(to, held.exemptIfCopy(message, connection.vhost()), queues), 0);
        } else if (channel.mode() instanceof TransactionMode) {
            publish(to, held.exemptIfCopy(message, connection.vhost()), queues);
        } else {
            publish(to, held.exemptIfCopy(message, publisher, queues), queues);
        }
    }

    /**
     * A message that is held back until an alarm ends. Decoding stops meanwhile, so the channel's {@link
     * PublishArguments} still describe this message.
     */
    private final class ParkedMessage implements PublishGate.Parked {
        private final Message message;
        private Target to;
        private QueuePort[] queues;
        private boolean isBlocked;

        ParkedMessage(Target to, Message message, QueuePort[] queues) {
            this.to = to;
            this.message = message;
            this.queues = queues;
        }

        @Override
        public Message message() {
            return message;
        }

        @Override
        public int channel() {
            return channel.number();
        }

        @Override
        public boolean isTransactional() {
            return channel.mode() instanceof TransactionMode;
        }

        @Override
        public QueuePort[] queues() {
            return queues;
        }

        @Override
        public boolean tryPublish() {
            isBlocked = connection.gate().isAlarmFor(queues);
            if (!isBlocked && channel.isOpen()) {
                channel.<ParkedMessage>guarded(ParkedMessage::publishByCurrentRoute)
                        .receive(this);
            } else if (!isBlocked) {
                connection.gate().countDropped(1);
            }
            return !isBlocked;
        }

        private void publishByCurrentRoute() {
            connection.during(Method.BasicPublish.ID);
            if (to.version != connection.routingVersion()) {
                to = target();
                queues = publisher.reroute(to.exchange, message);
                isBlocked = connection.gate().isAlarmFor(queues);
            }
            if (!isBlocked) {
                publish(to, message, queues);
            }
        }
    }

    private void publish(Target to, Message message, QueuePort[] queues) {
        boolean mandatory = arguments.isMandatory();
        ChannelMode mode = channel.mode();
        counters.published(mode instanceof ConfirmMode, message.body().length);
        connection.gate().spend(message, queues);
        if (connection.vhost().isTraced()) {
            connection.firehose(channel.number()).published(message, Publisher.names(queues));
        }
        if (mode instanceof TransactionMode transaction) {
            transaction.publish(to.exchange, message, mandatory, Publisher.names(queues), to.version);
        } else if (queues.length == 0 && ReplyAddresses.isReply(to.exchange, message)) {
            long number = mode instanceof ConfirmMode confirms ? confirms.open() : 0;
            reply(to.exchange, message, mandatory, () -> {
                if (channel.isOpen() && mode instanceof ConfirmMode confirms) {
                    confirms.settle(number, PublishOutcome.ACCEPTED);
                }
            });
        } else if (queues.length == 0) {
            publishUnrouted(to.exchange, message, mandatory, mode);
        } else {
            Publisher.countRouted(counters, to.exchange, queues.length);
            send(message, queues, mandatory, mode);
        }
    }

    private void send(Message message, QueuePort[] queues, boolean mandatory, ChannelMode mode) {
        if (mode instanceof ConfirmMode confirms) {
            long number = confirms.open();
            publisher.send(message, queues, number, confirms.unconfirmed(), mandatory ? mandatoryConfirmed : confirmed);
        } else if (mandatory) {
            publisher.send(message, queues, 0, 0, mandatorySettled);
        } else {
            publisher.send(message, queues);
        }
    }

    private void publishUnrouted(ExchangeRecord exchange, Message message, boolean mandatory, ChannelMode mode) {
        if (mode instanceof ConfirmMode confirms) {
            long number = confirms.open();
            publisher.sendUnrouted(
                    counters, exchange, message, number, mandatory ? mandatoryConfirmed : confirmed, () -> {
                        PublishOutcome outcome = unroutable(exchange, message, mandatory);
                        if (channel.isOpen()) {
                            confirms.settle(number, outcome);
                        }
                    });
        } else {
            Publication.Settlement routed = mandatory ? mandatorySettled : publisher::countIfDropped;
            publisher.sendUnrouted(
                    counters, exchange, message, 0, routed, () -> unroutable(exchange, message, mandatory));
        }
    }

    /**
     * Handles a message that was routed to no queue: counts it, sends basic.return if it is mandatory, and returns the
     * outcome for its confirm. A node that is cut off from the cluster may have stale bindings, so it nacks the message
     * unless it is mandatory.
     */
    private PublishOutcome unroutable(ExchangeRecord exchange, Message message, boolean mandatory) {
        boolean isConfirmed =
                mandatory || !connection.context().broker().commands().isCutOff();
        publisher.countUnroutable(
                counters, exchange, mandatory, !isConfirmed && channel.mode() != ChannelMode.Plain.PLAIN);
        if (mandatory && channel.isOpen()) {
            giveBack(message, ReplyCode.NO_ROUTE.name());
        }
        return isConfirmed ? PublishOutcome.ACCEPTED : PublishOutcome.UNREACHABLE;
    }

    private void giveBack(Message message, String why) {
        channel.<Message>guarded(returned -> writer.giveBack(returned, why)).receive(DeadLetter.forClients(message));
    }

    /**
     * Returns the queues for a message of a transaction that commits. They are normally the queues in {@code names}, to
     * which it was routed at basic.publish; they are looked up again by name.
     *
     * @throws AmqpException if the message has to be routed again and an exchange fails, as a plugin's exchange may
     */
    QueuePort[] routeAtCommit(ExchangeRecord exchange, Message message, List<String> names, long routingVersion) {
        // The default exchange routes by name, so routing again also finds a queue that was declared since the publish.
        return exchange.name().equals(VirtualHost.DEFAULT_EXCHANGE)
                        || !publisher.mayKeepRoute(exchange, message, routingVersion)
                ? publisher.reroute(exchange, message)
                : named(names, message);
    }

    /** Publishes a message of a committed transaction to the queues that {@link #routeAtCommit} has found. */
    void commit(
            ExchangeRecord exchange,
            Message message,
            boolean mandatory,
            QueuePort[] queues,
            TransactionMode.Commit commit) {
        commit.sent();
        if (queues.length > 0) {
            Publisher.countRouted(counters, exchange, queues.length);
            // The route may lead to a queue that has begun to deduplicate since the publish.
            Message sent = connection.ackBarrier().deliveries().exemptIfCopy(message, publisher, queues);
            publisher.send(sent, queues, 0, 0, commit);
        } else if (ReplyAddresses.isReply(exchange, message)) {
            reply(exchange, message, mandatory, commit::answered);
        } else {
            publisher.sendUnrouted(counters, exchange, message, 0, commit, () -> {
                commit.note(unroutable(exchange, message, mandatory));
                commit.answered();
            });
        }
    }

    /**
     * Looks up the queues with these names. If one has been deleted, the message is also routed again and any new
     * queues are added, because a ring may have moved the message's key to another queue.
     */
    private QueuePort[] named(List<String> names, Message message) {
        Set<QueuePort> queues = names.stream()
                .map(connection.vhost()::queue)
                .filter(Objects::nonNull)
                .map(QueueRecord::port)
                .collect(Collectors.toCollection(LinkedHashSet::new));
        ExchangeRecord exchange = connection.vhost().exchange(message.exchange());
        if (queues.size() < names.size() && exchange != null) {
            queues.addAll(List.of(publisher.reroute(exchange, message)));
        }
        return queues.toArray(QueuePort[]::new);
    }

    /**
     * Publishes a message to a direct reply-to address, and then runs {@code then}. If the message is mandatory and the
     * requester is gone, basic.return is sent before that.
     */
    private void reply(ExchangeRecord exchange, Message message, boolean mandatory, Runnable then) {
        ReplyAddresses addresses = replies.addresses();
        connection.gate().spend(message, addresses);
        if (!mandatory) {
            ReplyAddresses.count(counters, exchange, addresses.isOpen(message.routingKeyText()), false);
            addresses.deliver(channel.loop(), message);
            then.run();
            return;
        }
        addresses.deliver(channel.loop(), message, channel.guarded(reached -> {
            ReplyAddresses.count(counters, exchange, reached, true);
            if (!reached && channel.isOpen()) {
                writer.giveBack(message, ReplyCode.NO_ROUTE.name());
            }
            then.run();
        }));
    }

    private Target target() {
        Target known = target;
        byte[] exchangeName = arguments.exchange();
        long version = connection.routingVersion();
        if (known != null && known.name == exchangeName && known.version == version) {
            return known;
        }
        ExchangeRecord exchange = connection.vhost().requireExchange(new String(exchangeName, UTF_8));
        Authorization.requirePublishable(exchange);
        Authorization authorization = connection.authorization();
        authorization.requireExchange(Operation.WRITE, exchange.name());
        Target found = new Target(
                exchangeName, version, exchange, authorization.isBoundByTopics(exchange) ? authorization : null);
        target = found;
        return found;
    }

    /**
     * Validates user_id and expiration, and replaces the direct reply-to pseudo-queue with the channel's reply address.
     */
    private MessageHeader admitted(MessageHeader header) {
        int present = PropertiesCodec.flags(header.encoded());
        if ((present & (PropertiesCodec.USER_ID | PropertiesCodec.EXPIRATION | PropertiesCodec.REPLY_TO)) == 0) {
            return header;
        }
        MessageProperties decoded = header.properties();
        Principal user = connection.user();
        if (decoded.userId() != null
                && !decoded.userId().equals(user.name())
                && !user.tags().contains(User.IMPERSONATOR)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "user_id property set to '" + decoded.userId() + "' but authenticated user was '" + user.name()
                            + "'");
        }
        String expiration = decoded.expiration();
        String wrong = expiration == null ? null : whyNoMillis(expiration);
        if (wrong != null) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "invalid expiration '" + expiration + "': " + wrong);
        }
        return ReplyAddresses.PSEUDO_QUEUE.equals(decoded.replyTo()) ? withReplyAddress(header) : header;
    }

    /** Unlike the broker's headers, the address cannot be left out of a delivery whose frame is full. */
    private MessageHeader withReplyAddress(MessageHeader header) {
        byte[] properties = EncodedProperties.withReplyTo(header.encoded(), replies.address());
        if (!FrameWriter.headerFits(properties, connection.frameMax())) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "the message's properties exceed frame_max (" + connection.frameMax()
                            + " bytes) once they have the reply address; send smaller headers");
        }
        return BasicFormat.INSTANCE.header(properties);
    }

    /** Returns RabbitMQ's error text for an invalid expiration, or null if it is valid. */
    private static @Nullable String whyNoMillis(String text) {
        int digits = text.startsWith("-") ? 1 : 0;
        int end = digits;
        while (end < text.length() && text.charAt(end) >= '0' && text.charAt(end) <= '9') {
            end++;
        }
        if (end == digits) {
            return "no_integer";
        } else if (end < text.length()) {
            return "{leftover_string,\"" + text.substring(end) + "\"}";
        }
        BigInteger value = new BigInteger(text);
        if (value.signum() < 0) {
            return "{value_negative," + value + "}";
        }
        return value.compareTo(MAX_EXPIRATION) > 0 ? "{value_too_large," + value + "}" : null;
    }

    // Publish outcomes from the queues.

    private void onConfirmed(Publication publication, PublishOutcome outcome) {
        if (channel.isOpen() && channel.mode() instanceof ConfirmMode confirms) {
            confirms.settle(publication.sequenceNumber(), outcome);
            connection.onPublished(outcome);
        }
    }

    private void onMandatoryConfirmed(Publication publication, PublishOutcome outcome) {
        returnIfUnrouted(publication, outcome);
        onConfirmed(publication, outcome);
    }

    private void onMandatorySettled(Publication publication, PublishOutcome outcome) {
        if (!returnIfUnrouted(publication, outcome)) {
            publisher.countIfDropped(publication, outcome);
        }
    }

    /** Returns a mandatory message to the client as unroutable if its queue is unreachable or was deleted. */
    private boolean returnIfUnrouted(Publication publication, PublishOutcome outcome) {
        boolean isUnrouted = outcome == PublishOutcome.UNREACHABLE || outcome == PublishOutcome.DELETED;
        if (!isUnrouted || !channel.isOpen()) {
            return false;
        }
        counters.unroutable(true);
        String text = outcome == PublishOutcome.DELETED
                ? ReplyCode.NO_ROUTE.name()
                : ReplyCode.NO_ROUTE.text("a queue cannot be reached");
        giveBack(publication.message(), text);
        return true;
    }
}
