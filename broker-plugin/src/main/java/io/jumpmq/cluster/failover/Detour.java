package io.jumpmq.cluster.failover;

import io.jumpmq.broker.flow.CreditSource;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import org.jspecify.annotations.Nullable;

/** Stands between a {@link FailoverQueue} and its leader while some of the queue's messages are stored elsewhere. */
public interface Detour extends CreditSource {
    /** Takes over a publish, or returns false if it is to go to the leader. */
    boolean publish(Loop from, Message message, @Nullable Publication publication);

    /** Replaces the leader's {@link QueuePort#alarm}. Any thread. */
    String alarm(QueuePort leader);

    /** Purges the messages that are elsewhere, and those of the leader. */
    void purge(Loop from, QueuePort leader, Receiver<QueueReply<Integer>> answer);
}
