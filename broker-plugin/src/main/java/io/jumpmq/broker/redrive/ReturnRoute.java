package io.jumpmq.broker.redrive;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where a dead letter returns to, according to its {@code x-death} header. Any thread may use it.
 *
 * @param message the message with its original exchange and routing key
 * @param queue the name of the queue, which may no longer exist
 * @param key the value that the queue or its ring hashes; otherwise the routing key
 * @param obstacle why the message cannot return; null if it can
 */
public record ReturnRoute(
        Message message,
        String queue,
        ByteBuffer key,
        @Nullable String obstacle) {
    /**
     * Finds where a dead letter returns to. Returns null if it has no usable record of a death in a queue other than
     * {@code source}.
     */
    public static @Nullable ReturnRoute of(VirtualHost vhost, String source, Message letter) {
        DeadLetter.Death death = origin(letter, source);
        if (death == null) {
            return null;
        }
        Message message = new Message(
                death.exchange(),
                death.routingKey().bytes(),
                DeadLetter.forClients(letter).header(),
                letter.body());
        KeyOwner.Found owner = new KeyOwner(vhost, message, death.queue()).find();
        byte[] key = key(message, vhost.queue(owner.queue()), owner.ring());
        return new ReturnRoute(message, owner.queue(), ByteBuffer.wrap(key), owner.obstacle());
    }

    /**
     * Chooses the {@code x-death} entry whose queue the message returns to: the latest failure at a consumer, or else
     * the latest entry. Preferring failures skips queues in which the message only waited for a retry.
     */
    private static DeadLetter.@Nullable Death origin(Message letter, String source) {
        List<DeadLetter.Death> deaths = DeadLetter.deaths(letter).stream()
                .filter(death -> !death.queue().equals(source))
                .toList();
        return deaths.stream()
                .filter(DeadLetter.Death::isFailure)
                .findFirst()
                .orElse(deaths.isEmpty() ? null : deaths.get(0));
    }

    private static byte[] key(Message message, @Nullable QueueRecord queue, @Nullable ConsistentHashRouter ring) {
        ElasticSettings elastic = queue == null ? null : queue.settings().elastic();
        if (elastic != null) {
            return new MessageKeys(elastic).bytesOf(message);
        }
        return ring == null
                ? message.routingKey()
                : KeySource.bytes(ring.source().keyOf(message));
    }
}
