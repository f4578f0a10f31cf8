package io.jumpmq.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.transfer.Transfer;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A request to move messages in order from a queue to an exchange.
 *
 * @param key the new routing key, or null to keep that of each message
 * @param count the maximum number of messages
 * @param user the user who moves them
 * @param objection returns why a message must not be moved, or null if it may
 */
public record Move(
        VirtualHost vhost,
        ExchangeRecord exchange,
        @Nullable String key,
        int count,
        String user,
        Function<Message, @Nullable String> objection) {

    /**
     * The result of a move.
     *
     * @param stopped why the next message was not moved; null if the queue ran empty or the count was reached
     */
    public record Outcome(int moved, @Nullable String stopped) {
        /** The move has not started, because another one is running. */
        public static final Outcome BUSY = new Outcome(0, "another move of the queue is in progress");

        /** By this node's catalog, the first message reaches no queue. */
        public static final Outcome UNROUTABLE = new Outcome(0, Transfer.Target.UNROUTABLE);

        /** Nothing has moved, and the queue's next leader can run the move. */
        public static final Outcome LEADER_CHANGING =
                new Outcome(0, "the queue's leader is changing: repeat the request");
    }

    /** Returns the message to publish, or throws an {@link AmqpException} if it must not be moved. */
    Message published(Message message) {
        Message published = new Message(
                exchange.name(),
                key == null ? message.routingKey() : key.getBytes(UTF_8),
                DeadLetter.forClients(message).header(),
                message.body());
        String reason = objection.apply(published);
        if (reason != null) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, reason);
        }
        return published;
    }
}
