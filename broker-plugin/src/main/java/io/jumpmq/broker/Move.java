package io.jumpmq.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Messages that go from a queue to an exchange, in their order.
 *
 * @param key the routing key that they get; null: each keeps its own
 * @param count the most that go
 * @param user who moves them
 * @param objection why one of them must not go; null: it may
 */
public record Move(
        VirtualHost vhost,
        ExchangeRecord exchange,
        @Nullable String key,
        int count,
        String user,
        Function<Message, @Nullable String> objection) {

    /**
     * What came of it.
     *
     * @param stopped why the next message has stayed where it was; null: as many have gone as there were, or as were to
     */
    public record Outcome(int moved, @Nullable String stopped) {}

    /** A message as it is published. Throws an {@link AmqpException} if there is an objection to it. */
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
