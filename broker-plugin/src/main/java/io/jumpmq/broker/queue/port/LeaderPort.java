package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import java.util.List;

/**
 * The interface through which an {@link Origin} uses one leader of a queue. The origin may outlive that leader. Calls
 * from one loop take effect in order.
 *
 * <p>A leader that has resigned, as in a leader transfer, first cancels its consumers with {@link
 * Subscriber.Cancellation#QUEUE_MOVED}. From then on it answers publishes with {@link PublishOutcome#UNREACHABLE},
 * subscriptions with {@link ConsumeOutcome#QUEUE_UNREACHABLE}, and requests, including waiting gets, with {@link
 * QueueReply.NotLeader}. It ignores settlements and credit, and still answers {@link #unsubscribe} and {@link #close}.
 * Work that it began and cannot finish ends with {@link PublishOutcome#UNKNOWN} or {@link QueueReply.Unreachable}.
 */
public interface LeaderPort extends QueuePort {
    /**
     * Registers an origin with its consumers and their unsettled deliveries. The origin sends nothing more until the
     * answer. It resumes before its first {@link NumberedPublish} and after each failure, and may resume at any other
     * time. Its existing consumers at this leader stay unless they are {@linkplain Resumption#replaced replaced}.
     *
     * <p>Before answering an origin that it does not know, the leader reads that origin's last {@code Stamp} from the
     * stored messages at or above {@link Resumption#resendFrom}. It then remembers the origin's numbers, so as to
     * recognize resent publishes.
     *
     * <p>A <i>claim</i> asks to keep a delivery that was made by an earlier leader, or over a lane that has since
     * broken. A granted claim makes the message an unsettled delivery, and does not raise its delivery count. If the
     * message is gone, the claim is answered with {@link Resumed#GONE}, or {@linkplain Resumed#holdsBucketOnly only
     * holds its bucket}. A claim is refused if the message is held by another consumer, or is also claimed from a later
     * leader epoch. It is also refused if the queue's only replica has restarted since the delivery, because the
     * position may now belong to another message. No claim is granted while the catalog does not name this run of the
     * node as the leader.
     *
     * <p>When a new leader epoch begins, the loops that use the queue resume. On a node where none does, one loop
     * resumes without consumers or claims. This does not happen when a queue is declared. A leader that succeeds another
     * one delivers nothing, and answers no get or AMQP 1.0 drain, until each live node has sent a resumption, and so
     * have the {@linkplain Resumption#loops loops that it names}.
     */
    void resume(Loop from, Resumption resumption, Receiver<QueueReply<Resumed>> answer);

    /**
     * Enqueues a message at most once, and answers with {@link Publication#answer}. The leader compares the publish's
     * number with the highest number that it has seen from this origin:
     *
     * <ul>
     * <li>If the number is higher and the publish's {@linkplain NumberedPublish#isStale route is outdated}, the answer
     *     is {@link PublishOutcome#STALE}. A resent message that the deduplication window knows is discarded and
     *     confirmed instead.
     * <li>Otherwise, if the number is higher, the message is enqueued or refused. It is marked as redelivered if it was
     *     {@linkplain NumberedPublish#resent resent}.
     * <li>Otherwise the publish is a repetition. If the first attempt is known to have been accepted, it is confirmed
     *     once the log is safe. That is known if the message is still in the queue, if its number is above the highest
     *     that the queue has refused from this origin, or if the leader remembers accepting it.
     * <li>Any other repetition is refused. But if its route is outdated and the queue's overflow setting is {@code
     *     drop-head}, it is answered as in the first case.
     * </ul>
     *
     * <p>{@link PublishOutcome#UNREACHABLE} means that this attempt had no effect. It is the answer for an origin that
     * has not resumed. Once given, it is also the answer to all later publishes of that origin until it resumes again.
     * If a later one were accepted, a resend of the failed one would be mistaken for a message that was already
     * consumed.
     */
    void publish(Loop from, NumberedPublish publish);

    /**
     * Answers once everything that this loop sent before is safe. The answer is a lower bound for the positions of
     * later publishes.
     */
    void checkpoint(Loop from, Receiver<QueueReply<Long>> answer);

    /**
     * Stops deliveries to a consumer whose lane broke. It stays subscribed, and active if it is, until it is replaced
     * or closed.
     */
    void suspend(Loop from, long consumer);

    /** Records which remote origin has these fetched or claimed deliveries. Call it only on the leader's node. */
    default void assign(Loop from, List<Delivery> deliveries, DeliveryHolder holder) {}

    /** Settles all deliveries that are recorded for a remote origin. Call it only on the leader's node. */
    default void settleAll(Loop from, Settlement how, DeliveryHolder holder) {}

    /**
     * Registers the list in which an origin keeps its unanswered publishes, after the origin has resumed. Until {@link
     * #detach} is called, a leader on another node may report outcomes to that list instead of to each {@link
     * Publication}.
     */
    default void attach(Loop from, PublishLedger ledger) {}

    /** Counts a message that the origin has dropped because this leader was unreachable, for the link's statistics. */
    default void countDrop() {}

    /** Frees the origin's connection to this leader. The origin sends nothing more until it resumes. */
    default void detach(Loop from) {}
}
