package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.ring.hash.HashAlgorithm;

/** Gives a consumer its {@link Subscription#worker}. */
public final class ConsumerWorker {
    private ConsumerWorker() {}

    /** It does not depend on {@code x-spread-consumers}, because a policy can set that after the consumer has subscribed. */
    public static long of(ConnectionId connection, QueueRecord queue) {
        if (!queue.settings().singleActiveConsumer()) {
            return Subscription.NO_WORKER;
        }
        String id = connection.node().node().value() + "." + connection.node().number() + "/" + connection.number();
        return HashAlgorithm.JUMP.hash(id.getBytes(UTF_8));
    }
}
