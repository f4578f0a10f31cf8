package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.port.WorkerIds;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.LongString;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gives a consumer its {@link Subscription#worker}. A worker is an {@code x-member-id}, or else a connection. */
public final class ConsumerWorker {
    private ConsumerWorker() {}

    /**
     * It does not depend on {@code x-spread-consumers}, because a policy can set that after the consumer has subscribed.
     *
     * @param channel the number of the consumer's channel or session
     * @param arguments returns a consumer argument's value by its name; null if it is absent
     * @throws AmqpException PRECONDITION_FAILED if the queue has a single active consumer, and the name is invalid
     */
    public static long of(
            ConnectionId connection, int channel, Function<String, @Nullable Object> arguments, QueueRecord queue) {
        if (queue.isElastic()) {
            return Subscription.NO_WORKER;
        }
        String id = connection.node().node().value() + "." + connection.node().number() + "/" + connection.number();
        long ofConnection = hash(id);
        Object given = arguments.apply(ConsumerMember.ID);
        String name =
                given != null && queue.hasSingleActiveConsumer() ? ConsumerMember.id(given, queue) : nameIn(arguments);
        return WorkerIds.of(name == null ? ofConnection : hash(name), ofConnection + channel);
    }

    /** The name that a consumer's arguments give its worker; null if they give no valid one. */
    public static @Nullable String nameIn(Function<String, @Nullable Object> arguments) {
        return arguments.apply(ConsumerMember.ID) instanceof LongString name
                        && ConsumerMember.faultOfId(name.toString()) == null
                ? name.toString()
                : null;
    }

    private static long hash(String text) {
        return HashAlgorithm.JUMP.hash(text.getBytes(UTF_8));
    }
}
