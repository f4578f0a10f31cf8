package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import java.util.List;

/**
 * One leader of a queue, as an {@link Origin} that outlives it sees it. Calls from one loop take effect in order.
 *
 * <p>A leader that has resigned first cancels its consumers with {@link Subscriber.Cancellation#QUEUE_MOVED}. From then on it
 * answers publishes with {@link PublishOutcome#UNREACHABLE}, subscriptions with {@link ConsumeOutcome#QUEUE_UNREACHABLE}, and
 * requests, waiting gets among them, with {@link QueueReply.NotLeader}. It ignores settlements and credit, and still answers {@link
 * #unsubscribe} and {@link #close}. Work that it began and cannot finish ends with {@link PublishOutcome#UNKNOWN} or {@link
 * QueueReply.Unreachable}.
 */
public interface LeaderPort extends QueuePort {
    /**
     * Attaches an origin, which sends nothing more until the answer. It resumes before its first numbered publish, after each failure,
     * and at any other time; consumers that it has here stay unless they are {@linkplain Resumption#replaced replaced}.
     *
     * <p>Before answering an origin for the first time, the leader reads that origin's last {@code Stamp} from the live messages at or
     * above {@link Resumption#resendFrom}. It keeps the stamp for as long as it leads.
     *
     * <p>A claim is void if its message is gone, is out with another consumer, or is claimed from a later epoch; if its epoch is below
     * the replica set's restart epoch; or if the replica set names another incarnation as leader. A granted claim makes the message an
     * unsettled delivery, and does not raise its delivery count.
     *
     * <p>Every loop of every node resumes, if only with nothing, when a new epoch begins; not when a queue is declared.
     * A leader that follows another one delivers nothing, and answers no get or drain, until the loops of all live
     * nodes have resumed.
     */
    void resume(Loop from, Resumption resumption, Receiver<QueueReply<Resumed>> answer);

    /**
     * Takes a message at most once, and answers with {@link Publication#answer}. By its number and the origin's last stamp, it is:
     *
     * <ul>
     *   <li>above the stamp's number, and {@linkplain NumberedPublish#isStale stale}: returned as {@link PublishOutcome#STALE};
     *   <li>else, above the stamp's number: enqueued or refused; marked as redelivered if it was {@linkplain NumberedPublish#resent resent};
     *   <li>else, still in the queue or above the stamp's refused number: accepted once the log is safe;
     *   <li>else: refused.
     * </ul>
     *
     * {@link PublishOutcome#UNREACHABLE} means that this attempt had no effect. It is the answer for an origin that has not resumed, and,
     * once given, for all later publishes of that origin until it resumes again: a gap would count as a consumed message.
     */
    void publish(Loop from, NumberedPublish publish);

    /** Answers when everything that this loop sent before is safe, with a position below which no later publish will be. */
    void checkpoint(Loop from, Receiver<QueueReply<Long>> answer);

    /** Stops deliveries to a consumer whose lane broke. It stays subscribed, and active if it is, until it is replaced or closed. */
    void suspend(Loop from, long consumer);

    /** Records the holder of deliveries that were fetched or claimed. Only on the leader's node. */
    default void assign(Loop from, List<Delivery> deliveries, DeliveryHolder holder) {}

    /** Settles all deliveries of a holder. Only on the leader's node. */
    default void settleAll(Loop from, Settlement how, DeliveryHolder holder) {}

    /** The origin has resumed. Until it detaches, a remote leader may answer to its ledger, not to each publication. */
    default void attach(Loop from, PublishLedger ledger) {}

    /** The origin has dropped a message because this leader was unreachable. For the statistics of the link. */
    default void countDrop() {}

    /** The origin sends nothing more before it resumes: frees what connects it to this leader. */
    default void detach(Loop from) {}
}
