package io.jumpmq.broker.runtime;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.Publication;
import io.jumpmq.broker.queue.QueuePort;
import java.util.function.Function;

/** Hands a router's publishes to the queues, and routes them again if a ring has changed meanwhile. Belongs to one loop. */
public interface Forwarder {
    /**
     * Sends a message to queues.
     *
     * @param publication answered once for each of {@code queues}, and never with {@link PublishOutcome#STALE}
     * @param route finds a message's queues by the current catalog
     */
    void send(Publication publication, QueuePort[] queues, Function<Message, QueuePort[]> route);

    /** Whether so much is unanswered that publishers must wait. */
    boolean isFull();

    /** The entry of the log whose rings have routed everything that is in flight. */
    long routedAt();

    /** Rises when all that a node has refused as stale is back here. The node refuses later publishes too until then. */
    long round();
}
