package io.jumpmq.broker.redrive;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.elastic.MessageKeys;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.plugin.Destination;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Where a dead letter returns to, according to its {@code x-death} header. Any thread.
 *
 * @param message with its original exchange and routing key
 * @param queue the name of the queue, which may no longer exist
 * @param key what that queue or its ring hashes; else the routing key
 */
public record ReturnRoute(Message message, String queue, ByteBuffer key) {
    /** Null if the message has no usable record of a death in another queue than {@code source}. */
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
        ConsistentHashRouter ring = ringBefore(vhost, death.queue(), message);
        String queue = ring == null ? death.queue() : owner(ring, message).orElse(death.queue());
        return new ReturnRoute(message, queue, ByteBuffer.wrap(key(message, vhost.queue(queue), ring)));
    }

    /** The latest failure at a consumer, which leaves out queues that only delay retries; else the latest death. */
    private static DeadLetter.@Nullable Death origin(Message letter, String source) {
        List<DeadLetter.Death> deaths = DeadLetter.deaths(letter).stream()
                .filter(death -> !death.queue().equals(source))
                .toList();
        return deaths.stream()
                .filter(DeadLetter.Death::isFailure)
                .findFirst()
                .orElse(deaths.isEmpty() ? null : deaths.get(0));
    }

    /** The ring that sent the message to this queue: one on its route that has the queue, or else its exchange. */
    private static @Nullable ConsistentHashRouter ringBefore(VirtualHost vhost, String queue, Message message) {
        ExchangeRecord exchange = vhost.exchange(message.exchange());
        if (exchange == null) {
            return null;
        }
        QueueRecord origin = vhost.queue(queue);
        VirtualHost.Routing routing = VirtualHost.Routing.uncounted();
        vhost.routeDue(exchange, message, routing);
        for (int i = 1; origin != null && i < routing.visited().size(); i++) {
            if (routing.visited().get(i) instanceof ExchangeRecord passed
                    && passed.router() instanceof ConsistentHashRouter ring
                    && (owner(ring, message).equals(Optional.of(queue))
                            || ring.state().weights().containsKey(new RingMember(origin)))) {
                return ring;
            }
        }
        return exchange.router() instanceof ConsistentHashRouter ring ? ring : null;
    }

    /** The queue that has the message's key now. */
    private static Optional<String> owner(ConsistentHashRouter ring, Message message) {
        List<Destination> found = new ArrayList<>(1);
        ring.lookUp(message, found::add);
        return found.stream()
                .filter(Destination::isQueue)
                .map(Destination::name)
                .findFirst();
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
