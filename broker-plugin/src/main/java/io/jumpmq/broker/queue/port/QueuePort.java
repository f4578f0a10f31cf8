package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.flow.CreditSource;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.broker.queue.stats.QueueStat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A queue's interface for connections, operators and other queues. The queue may run on this node or on another, so all
 * arguments and results are values, and consumers and deliveries are identified by numbers.
 *
 * <p>Each call names the calling loop, where its answer is received in a later call. The requests of one loop take
 * effect in order, and the replies to one loop arrive in order. Every request is answered, with {@link
 * QueueReply.Unreachable} if the queue cannot be reached or the outcome is unknown.
 */
public interface QueuePort extends CreditSource {
    /**
     * A consumer's output window: how many bytes of deliveries, measured by {@link Message#footprint}, may be sent but
     * not yet written to its socket.
     */
    int WINDOW_BYTES = 256 << 10;

    String name();

    // Publishing.

    /** Publishes a message without a confirm. */
    void publish(Loop from, Message message);

    /** Publishes a message. The queue reports the outcome with {@link Publication#answer}. */
    void publish(Loop from, Publication publication);

    /** Whether the queue runs on this node, so that this node's resource alarms block its publishers. */
    boolean isHere();

    /** Whether the queue has its leader or a replica on another node. Any thread may call it. */
    default boolean needsOtherNodes() {
        return false;
    }

    /**
     * The resource alarm of another node that blocks publishers to this queue; empty if there is none. Any thread may
     * call it.
     */
    default String alarm() {
        return "";
    }

    // Consuming.

    /**
     * Adds a consumer. {@link Subscriber#subscribed} receives the answer before the first delivery.
     *
     * @return the consumer's number, which is valid only for this port
     */
    long subscribe(Loop from, Subscription terms, Subscriber subscriber);

    /**
     * Gives a consumer credit for this many more deliveries.
     *
     * @param drain whether all credit that cannot be used now is returned through {@link Subscriber#creditReturned}
     */
    void credit(Loop from, long consumer, int count, boolean drain);

    /**
     * Sets whether a consumer needs credit for each delivery. {@link Subscriber#creditRequired} receives the answer.
     */
    void requireCredit(Loop from, long consumer, boolean required);

    /**
     * Changes a consumer's {@linkplain Subscription#prefetch prefetch limit}. It keeps the deliveries that it holds.
     */
    void setPrefetch(Loop from, long consumer, int prefetch);

    /**
     * Reports that this many bytes of a consumer's deliveries have been written to its socket, which reopens its window
     * by that much.
     */
    void written(Loop from, long consumer, int bytes);

    /** Reports the progress of a consumer's channel. The report may be lost, because the channel repeats it. */
    void reportProgress(Loop from, long consumer, ChannelProgress progress);

    /**
     * Ends a subscription. What was delivered may still be settled; credit that was not used is gone.
     *
     * @param ended receives the consumer's number when nothing more will be delivered
     */
    void unsubscribe(Loop from, long consumer, Receiver<Long> ended);

    /** Replaces the header of a message that is about to be requeued. */
    void annotate(Loop from, Delivery delivery, MessageHeader header);

    /** Applies a worker's request. If that ends the delivery, the answer comes once its effect is safe. */
    void request(
            Loop from,
            Delivery delivery,
            DeliveryRequest request,
            Receiver<QueueReply<DeliveryRequest.Outcome>> answer);

    /** Settles a delivery. It is ignored if it is no longer outstanding. */
    void settle(Loop from, Settlement how, Delivery delivery);

    /**
     * As {@link #settle(Loop, Settlement, Delivery)}, for several deliveries at once. They are requeued or
     * dead-lettered in the queue's order.
     */
    void settle(Loop from, Settlement how, List<Delivery> deliveries);

    /**
     * Asks a replicated queue to report when a delivery's acknowledgement or rejection is safe. Call it just before
     * settling the delivery.
     *
     * @param safe receives true once the settlement is safe, false if the message may be delivered again
     * @return false if this queue does not support such reports, and so will not call {@code safe}
     */
    default boolean watchSettlement(Loop from, Delivery delivery, Receiver<Boolean> safe) {
        return false;
    }

    /**
     * Removes the consumers of a closing channel and requeues its unsettled deliveries, in one step. In two steps,
     * other consumers would get ready messages before the older requeued ones. Deliveries that are still in flight to
     * the channel must be requeued when they arrive, and other consumers wait for them.
     *
     * @param unsettled the deliveries to requeue. They are treated as if their consumer had crashed while processing
     *     them, unless {@code exit} says that the broker disconnected it. To requeue deliveries for another reason,
     *     leave them out and settle them right after this call; other consumers wait for those too
     * @param closed receives the number of requeued messages once this call and any resulting auto-delete have
     *     finished, or once the outcome is unknown
     */
    void close(Loop from, List<Long> consumers, List<Delivery> unsettled, ConsumerExit exit, Receiver<Integer> closed);

    /**
     * Whether a consumer is active, and not waiting for another to leave. Any thread may call it, and the result may be
     * slightly stale.
     */
    boolean serves(long consumer);

    /**
     * The id of the member that a consumer of an elastic queue belongs to; null if this port does not know it. Any thread
     * may call it.
     */
    default @Nullable String memberOf(long consumer) {
        return null;
    }

    /**
     * Fetches a message.
     *
     * @param noAck whether the message counts as acknowledged at once
     */
    void get(Loop from, boolean noAck, Receiver<QueueReply<Fetched>> answer);

    /**
     * As {@link #get} with an acknowledgement, for an operator's move. If this port is the queue's leader, a pause of the
     * whole queue does not stop it.
     */
    default void getForMove(Loop from, Receiver<QueueReply<Fetched>> answer) {
        get(from, false, answer);
    }

    /**
     * Passes a retiring queue's unsettled delivery to one of this queue's consumers, ahead of this queue's own messages
     * and despite its gate. This queue does not store the message, and applies none of its rules to it. It answers with
     * the consumer's settlement, or with none if no consumer has taken the message. It does not wait for a leader.
     *
     * @param isSuspect whether the message may have crashed consumers. Its consumer then gets nothing more until it has
     *     settled the message, as with a suspect of this queue
     * @param availability the version of the nodes' availability under which the sender leads its queue. An older one
     *     than this queue knows is declined, because that leader may have been replaced
     */
    void relay(
            Loop from,
            Delivery delivery,
            boolean isSuspect,
            long availability,
            Receiver<QueueReply<Optional<Settlement>>> answer);

    // The queue as a whole.

    /** Drops all ready messages and all dead ones that are still kept, and answers with their number. */
    void purge(Loop from, Receiver<QueueReply<Integer>> answer);

    /** A client has redeclared the queue, which restarts {@code x-expires}. */
    void touch(Loop from);

    /** Requests the queue's counts, after all earlier calls have taken effect. */
    void stat(Loop from, Receiver<QueueReply<QueueStat>> answer);

    /** As {@link #stat}, for operators: it does not wait for a queue that has no leader. */
    default void statNow(Loop from, Receiver<QueueReply<QueueStat>> answer) {
        stat(from, answer);
    }

    /**
     * Describes the members and buckets of an elastic queue that runs on this node. Any other queue answers with {@link
     * QueueReply.Unreachable}.
     */
    default void snapshot(Loop from, Receiver<QueueReply<ElasticSnapshot>> answer) {
        from.send(from, answer, new QueueReply.Unreachable<>());
    }

    /**
     * The statistics of an elastic queue that runs on this node; null for any other queue. Any thread may call it, and
     * the values may be slightly stale.
     */
    default @Nullable ElasticFigures elasticFigures() {
        return null;
    }

    /**
     * Answers with a position that is higher than those of all messages that this loop has published to the queue so
     * far. That stays true even if they are resent after a failover.
     */
    default void mark(Loop from, Receiver<QueueReply<Long>> answer) {
        stat(
                from,
                reply -> answer.receive(
                        reply instanceof QueueReply.Answered<QueueStat> stat
                                ? new QueueReply.Answered<>(stat.value().next())
                                : new QueueReply.Unreachable<>()));
    }

    /**
     * The queue's statistics. Any thread may call it. The numbers may be slightly stale, and need not be from the same
     * moment.
     */
    QueueFigures figures();

    /**
     * The number, size and age of this node's publishes to the queue that are not yet safe on its leader's node; none
     * for a local queue. Any thread may call it, and the values may be some seconds old.
     */
    default QueueLag lag() {
        return QueueLag.NONE;
    }

    /**
     * Has the queue check the request's conditions and, if they hold, delete itself from the catalog. It accepts no
     * message or consumer between the check and the deletion. This node's catalog may apply the deletion after the
     * answer.
     */
    void delete(Loop from, DeleteRequest request, Receiver<QueueReply<DeleteResult>> answer);

    /** The queue's settings in the catalog have changed. */
    void settingsChanged(Loop from);

    /** The catalog has deleted the queue, so it drops its messages and cancels its consumers. */
    void deleted(Loop from);
}
