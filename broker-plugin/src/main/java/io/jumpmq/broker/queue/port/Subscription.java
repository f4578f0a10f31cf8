package io.jumpmq.broker.queue.port;

import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/**
 * The options of a consumer.
 *
 * @param noAck whether messages count as acknowledged when they are delivered
 * @param exclusive whether it must be the queue's only consumer
 * @param prefetch the limit of unsettled deliveries; 0 for none. It is ignored with {@code noAck}
 * @param needsCredit whether each delivery needs {@linkplain QueuePort#credit credit}, of which there is none at first
 * @param priority consumers of the highest priority get all messages while they have capacity; usually 0
 * @param member the consumer's options as a member of an elastic queue; other queues ignore them
 * @param worker identifies the consumer's worker and channel on all nodes, as {@link WorkerIds} describes; {@link #NO_WORKER} in an
 *     elastic queue
 */
public record Subscription(
        String tag,
        boolean noAck,
        boolean exclusive,
        int prefetch,
        boolean needsCredit,
        int priority,
        MemberOptions member,
        long worker) {
    /** Also the worker of a shovel. All shovels count as one worker. */
    public static final long NO_WORKER = 0;

    /**
     * A shovel's consumer tag begins with this. A queue admits one consumer with such a tag at a time, so a shovel's new
     * worker gets nothing until the queue has taken back the older messages that the previous worker held.
     */
    public static final String SHOVEL_TAG_PREFIX = "amq.shovel-";

    /** The tag of a shovel that deletes itself begins with this. Such a shovel also gets messages from a paused queue. */
    public static final String ONE_TIME_SHOVEL_TAG_PREFIX = SHOVEL_TAG_PREFIX + "once-";

    /** Refuses a tag that a client has chosen, if it would give the consumer a shovel's right to pass a pause. */
    public static void requireUnreserved(String tag) {
        if (tag.startsWith(ONE_TIME_SHOVEL_TAG_PREFIX)) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED,
                    "names that begin with '" + ONE_TIME_SHOVEL_TAG_PREFIX + "' are reserved for the broker's shovels");
        }
    }

    public Subscription withPrefetch(int limit) {
        return new Subscription(tag, noAck, exclusive, limit, needsCredit, priority, member, worker);
    }

    /** A subscription without a worker. */
    public Subscription(
            String tag,
            boolean noAck,
            boolean exclusive,
            int prefetch,
            boolean needsCredit,
            int priority,
            MemberOptions member) {
        this(tag, noAck, exclusive, prefetch, needsCredit, priority, member, NO_WORKER);
    }

    /** A subscription without the options for elastic queues. */
    public Subscription(String tag, boolean noAck, boolean exclusive, int prefetch, boolean needsCredit, int priority) {
        this(tag, noAck, exclusive, prefetch, needsCredit, priority, MemberOptions.DEFAULT);
    }
}
