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
import org.jspecify.annotations.Nullable;

/**
 * A queue's interface for connections, operators and other queues. Behind it may be a queue of this node, or bytes on a
 * wire to another node's: what goes in and comes out are values, and consumers and deliveries are known by their
 * numbers.
 *
 * <p>Each call names the loop that it comes from. There its answer is received, in a call of its own. What one loop
 * asks takes effect in the order asked; a queue's replies to one loop arrive in order. Every question is answered: with
 * {@link QueueReply.Unreachable} when the queue cannot be reached, or could not be while the answer was awaited and the
 * outcome is unknown.
 */
public interface QueuePort extends CreditSource {
    /** How much may be on its way to a subscriber's socket, in bytes of {@link Message#footprint}. */
    int WINDOW_BYTES = 256 << 10;

    /** As the catalog has it. */
    String name();

    // Messages in.

    /** Takes a message whose publisher wants no answer. */
    void publish(Loop from, Message message);

    /** Takes a message, and answers with {@link Publication#answer}. */
    void publish(Loop from, Publication publication);

    /** Whether it runs on this node, whose alarms then block its publishers. */
    boolean isHere();

    /** The alarm of another node that blocks publishers to this queue, or empty. Any thread. */
    default String alarm() {
        return "";
    }

    // Messages out.

    /**
     * Has a subscriber served. Answered with {@link Subscriber#subscribed}, before the first delivery.
     *
     * @return the number of the consumer, this port's own
     */
    long subscribe(Loop from, Subscription terms, Subscriber subscriber);

    /**
     * A consumer may be delivered so many messages more; each delivery uses up one.
     *
     * @param drain what cannot be used now, of earlier credit, too, comes back: {@link Subscriber#creditReturned}
     */
    void credit(Loop from, long consumer, int count, boolean drain);

    /** Has a consumer served by credit only, or by none. Answered with {@link Subscriber#creditRequired}. */
    void requireCredit(Loop from, long consumer, boolean required);

    /** Changes a consumer's {@linkplain Subscription#prefetch prefetch limit}. It keeps the deliveries that it holds. */
    void setPrefetch(Loop from, long consumer, int prefetch);

    /** So much of what was delivered to a consumer has been written to its socket: as much more may come. */
    void written(Loop from, long consumer, int bytes);

    /**
     * Ends a subscription. What was delivered may still be settled; credit that was not used is gone.
     *
     * @param ended receives the consumer's number when nothing more will be delivered
     */
    void unsubscribe(Loop from, long consumer, Receiver<Long> ended);

    /** Notes something on a message that is about to be given back: what it says before its body from then on. */
    void annotate(Loop from, Delivery delivery, MessageHeader header);

    /** Settles a delivery; one that is not outstanding any more is left out. */
    void settle(Loop from, Settlement how, Delivery delivery);

    /** As {@link #settle(Loop, Settlement, Delivery)}, for several together: they are treated in the queue's order. */
    void settle(Loop from, Settlement how, List<Delivery> deliveries);

    /**
     * Asks a replicated queue to report on the acknowledgement or rejection of a delivery that is about to be settled.
     *
     * @param safe receives true once the settlement is safe, false if the message may be delivered again
     * @return false if the queue makes no such promise, and so will not report
     */
    default boolean watchSettlement(Loop from, Delivery delivery, Receiver<Boolean> safe) {
        return false;
    }

    /**
     * A channel closes: consumers leave and all that it has not settled is requeued, in one step. In two, other
     * consumers would get what is ready before the older messages that come back. Deliveries that are still on their
     * way to it have to be requeued when they arrive; the others wait for them.
     *
     * @param unsettled count as the deliveries of a worker that has died, unless the broker has interrupted it. Those
     *     that return for another reason are settled right after this call, and the others wait for them too
     * @param closed receives the number of requeued messages after this and any auto-delete, or once the outcome is
     *     unknown
     */
    void close(Loop from, List<Long> consumers, List<Delivery> unsettled, ConsumerExit exit, Receiver<Integer> closed);

    /** Whether a consumer gets messages, and need not wait for another to leave. Any thread; a moment old. */
    boolean serves(long consumer);

    /**
     * Fetches a message.
     *
     * @param noAck it counts as settled with this
     */
    void get(Loop from, boolean noAck, Receiver<QueueReply<Fetched>> answer);

    // The queue as a whole.

    /** Drops all that is ready, or died and is kept; answers how many that were. */
    void purge(Loop from, Receiver<QueueReply<Integer>> answer);

    /** A client has redeclared the queue, which restarts {@code x-expires}. */
    void touch(Loop from);

    /** Requests the queue's counts, after all earlier calls have taken effect. */
    void stat(Loop from, Receiver<QueueReply<QueueStat>> answer);

    /** As {@link #stat}, for operators: it does not wait for a queue that has no leader. */
    default void statNow(Loop from, Receiver<QueueReply<QueueStat>> answer) {
        stat(from, answer);
    }

    /** Describes the members and buckets of an elastic queue that runs on this node. Any other queue is unreachable for this. */
    default void snapshot(Loop from, Receiver<QueueReply<ElasticSnapshot>> answer) {
        from.send(from, answer, new QueueReply.Unreachable<>());
    }

    /** The statistics of an elastic queue that runs on this node; null for any other queue. Any thread; a moment old. */
    default @Nullable ElasticFigures elasticFigures() {
        return null;
    }

    /** Answers with a position above all messages that this loop has published. A failover cannot move one of them beyond it. */
    default void mark(Loop from, Receiver<QueueReply<Long>> answer) {
        stat(
                from,
                reply -> answer.receive(
                        reply instanceof QueueReply.Answered<QueueStat> stat
                                ? new QueueReply.Answered<>(stat.value().next())
                                : new QueueReply.Unreachable<>()));
    }

    /** How it stands. Any thread; the numbers are a moment old, and need not be of the same moment. */
    QueueFigures figures();

    /** This node's publishes that wait for the leader; none for a local queue. Any thread; some seconds old. */
    default QueueLag lag() {
        return QueueLag.NONE;
    }

    /**
     * Has the queue check the request's conditions and, if they hold, delete itself from the catalog. It accepts no message or consumer
     * between the check and the deletion. This node's catalog may apply the deletion after the answer.
     */
    void delete(Loop from, DeleteRequest request, Receiver<QueueReply<DeleteResult>> answer);

    /** The catalog has other rules for it. */
    void settingsChanged(Loop from);

    /** The catalog knows it no more: it goes, with its messages and consumers. */
    void deleted(Loop from);
}
