package io.jumpmq.broker.queue.consumer;

import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import org.jspecify.annotations.Nullable;

/**
 * A consumer of one queue, with its flow control. After {@code MessageQueue.add}, only the queue's loop changes it.
 *
 * <p>Three limits can block it: its prefetch limit; its <i>output window</i>, which bounds the delivered bytes that its
 * connection has not yet written to the socket; and its credit ({@link #needsCredit}). The queue can also {@linkplain
 * #setThrottled throttle} it or {@linkplain #setHeldBack hold it back}. A blocked
 * consumer leaves the round-robin order, and rejoins at the end when it is unblocked.
 */
public final class QueueConsumer {
    /** A member of an elastic queue: a group of consumers that share the same buckets. */
    public interface Member {}

    /** The {@linkplain #setDeliveryWindow delivery window} of a consumer that has none. */
    public static final int NO_WINDOW = Integer.MAX_VALUE;

    /**
     * The output window of a suspended consumer. It is so negative that reports of written bytes cannot make it
     * positive, so the consumer stays blocked.
     */
    private static final int SHUT_WINDOW = Integer.MIN_VALUE / 2;

    /**
     * A connection reports written bytes only once this many have accumulated, so fewer may be written but not yet
     * reported.
     */
    private static final int REPORT_BYTES = QueuePort.WINDOW_BYTES / 4;

    private ConsumerEndpoint endpoint;
    private final String tag;
    private final boolean noAck;
    private final boolean exclusive;
    private final int priority;
    private final MemberOptions options;
    private final long worker;

    /** The bytes of its deliveries that the connection has not yet written, as last counted. */
    private int unwrittenBytes;

    private boolean isThrottled;

    private int prefetch;
    private int deliveryWindow = NO_WINDOW;

    /** By how much the client has raised its prefetch limit above the lowest one that it has had. */
    private int prefetchRaise;

    private boolean needsCredit;

    private int delivered;
    private boolean wasServedByEarlierLeader;

    /** The number of its deliveries that are not yet acknowledged or requeued. */
    private int unacknowledged;

    /**
     * The bytes that may still be sent before the connection reports a write. It is negative after a message that was
     * larger than the rest of the window.
     */
    private int windowBytes = QueuePort.WINDOW_BYTES;

    /** The remaining credit in messages, if it {@linkplain #needsCredit needs} credit. */
    private int credit;

    /** Whether the queue has asked its channel for credit, and received none since. */
    private boolean wantsCredit;

    // Only RoundRobin changes the next four fields, with which it links the consumers into lists.
    RoundRobin.@Nullable Rank rank;

    @Nullable QueueConsumer previous;

    @Nullable QueueConsumer next;

    boolean inRotation;

    private @Nullable Member member;

    private boolean standsBy;

    private boolean isHeldBack;

    private boolean mayHangOnSkipped;
    private boolean isCancelled;
    private int acknowledgedAttempt;
    private ChannelReport channel = ChannelReport.NONE;

    /** Creates a consumer that belongs to no queue yet. */
    public QueueConsumer(ConsumerEndpoint endpoint, Subscription terms) {
        this.endpoint = endpoint;
        this.tag = terms.tag();
        this.noAck = terms.noAck();
        this.exclusive = terms.exclusive();
        this.prefetch = terms.prefetch();
        this.needsCredit = terms.needsCredit();
        this.priority = terms.priority();
        this.options = terms.member();
        this.worker = terms.worker();
    }

    /** Creates a consumer from the fields of a {@link Subscription}, without the options for elastic queues. */
    public QueueConsumer(
            ConsumerEndpoint endpoint,
            String tag,
            boolean noAck,
            boolean exclusive,
            int prefetch,
            boolean needsCredit,
            int priority) {
        this(endpoint, new Subscription(tag, noAck, exclusive, prefetch, needsCredit, priority));
    }

    public ConsumerEndpoint endpoint() {
        return endpoint;
    }

    public String tag() {
        return tag;
    }

    public boolean noAck() {
        return noAck;
    }

    public boolean exclusive() {
        return exclusive;
    }

    public int prefetch() {
        return prefetch;
    }

    /** Whether neither a prefetch limit nor credit bounds its unsettled deliveries. */
    public boolean hasNoPrefetchLimit() {
        return prefetch == 0 && !needsCredit;
    }

    public int priority() {
        return priority;
    }

    /** See {@link Subscription#worker}. */
    public long worker() {
        return worker;
    }

    public MemberOptions options() {
        return options;
    }

    /**
     * Whether it gets nothing from its elastic queue, because another consumer of its member is active, or the member
     * owns no bucket. Any thread may call it.
     */
    public boolean standsBy() {
        return standsBy;
    }

    /** The number of its unacknowledged deliveries. Call it on the queue's loop. */
    public int unacknowledged() {
        return unacknowledged;
    }

    /** How many messages it has received in total. The counter may wrap around. */
    public int delivered() {
        return delivered;
    }

    public void noteServedByEarlierLeader() {
        wasServedByEarlierLeader = true;
    }

    /** Whether it may still work on a message. With automatic acknowledgement, that is so from its first delivery on. */
    public boolean mayBeWorking() {
        return noAck ? delivered != 0 || wasServedByEarlierLeader : unacknowledged > 0;
    }

    public int windowBytes() {
        return windowBytes;
    }

    public boolean needsCredit() {
        return needsCredit;
    }

    public int credit() {
        return credit;
    }

    public boolean wantsCredit() {
        return wantsCredit;
    }

    /** The elastic queue member that this consumer belongs to, or belonged to before it left; null in a plain queue. */
    public @Nullable Member member() {
        return member;
    }

    public void join(Member joined) {
        member = joined;
    }

    public void setStandingBy(boolean standingBy) {
        standsBy = standingBy;
    }

    public void setPrefetch(int limit) {
        prefetchRaise = prefetch == 0 || limit == 0 ? 0 : Math.max(0, prefetchRaise + limit - prefetch);
        prefetch = limit;
    }

    /**
     * Sets the queue's own limit on its unsettled deliveries, which applies beside its prefetch limit. A raise of the prefetch
     * limit is added to it, because the client thereby asks for more: Celery does so for each task that it keeps for later.
     */
    public void setDeliveryWindow(int limit) {
        deliveryWindow = limit;
    }

    public boolean hasDeliveryWindow() {
        return deliveryWindow != NO_WINDOW;
    }

    public void requireCredit(boolean required) {
        needsCredit = required;
    }

    public void grantCredit(int count) {
        wantsCredit = false;
        credit += count;
    }

    /** Gives its unused credit back to its channel or link. */
    public void returnCredit() {
        int unused = credit;
        credit = 0;
        endpoint.creditReturned(this, unused);
    }

    /** Counts a delivery, which uses one credit if the consumer needs credit. */
    public void countDelivery() {
        delivered++;
        if (needsCredit) {
            credit--;
        }
    }

    /** Shrinks the output window by the size of a delivery that is sent to the connection. */
    public void sent(int bytes) {
        windowBytes -= bytes;
    }

    /** Grows the output window by the size of the deliveries that the connection has written. */
    public void written(int bytes) {
        windowBytes += bytes;
    }

    /** Counts an unsettled delivery against the prefetch limit. */
    public void occupySlot() {
        unacknowledged++;
    }

    public void freeSlot() {
        unacknowledged--;
        mayHangOnSkipped = false;
    }

    /** Notes that an operator may have skipped one of its deliveries, which does not interrupt its handler. */
    public void notePossibleSkip() {
        mayHangOnSkipped = true;
    }

    /** Whether it has settled nothing since {@link #notePossibleSkip}. */
    public boolean mayHangOnSkipped() {
        return mayHangOnSkipped;
    }

    /** The attempt number of the latest delivery that it has acknowledged; 0 if there is none. */
    public int acknowledgedAttempt() {
        return acknowledgedAttempt;
    }

    public void setAcknowledgedAttempt(int attempt) {
        acknowledgedAttempt = attempt;
    }

    /** What its channel has last reported. */
    public ChannelReport channel() {
        return channel;
    }

    /** Whether it can take no message because deliveries of other consumers use up the prefetch limit of its channel. */
    public boolean isBusyWithOtherQueues(long nowMillis) {
        return wantsCredit && channel.hasRecentlyReachedNone(nowMillis);
    }

    public void noteProgress(ChannelProgress progress, long nowMillis) {
        channel = channel.next(progress, nowMillis);
    }

    public void noteCancelled() {
        isCancelled = true;
    }

    /** Whether it was cancelled while its channel stays open, so that it can still settle its deliveries. */
    public boolean isCancelled() {
        return isCancelled;
    }

    /** Stops deliveries until {@code MessageQueue.reattach}. On the queue's loop. */
    public void suspend() {
        windowBytes = SHUT_WINDOW;
    }

    /** Attaches the consumer to another endpoint, with a full window and without credit. */
    public void reattach(ConsumerEndpoint newEndpoint, Subscription terms) {
        endpoint = newEndpoint;
        setPrefetch(terms.prefetch());
        needsCredit = terms.needsCredit();
        windowBytes = QueuePort.WINDOW_BYTES;
        credit = 0;
        wantsCredit = false;
    }

    /**
     * Stops or resumes deliveries to this consumer, so that a message which is suspected of crashing consumers can be
     * delivered alone. Call it on the queue's loop.
     */
    public void setHeldBack(boolean heldBack) {
        isHeldBack = heldBack;
    }

    public boolean isHeldBack() {
        return isHeldBack;
    }

    /**
     * Recounts the bytes of unsettled deliveries that the connection has not yet written, and returns the change since
     * the last call.
     */
    public int recountUnwritten() {
        int before = unwrittenBytes;
        boolean isSuspended = windowBytes < SHUT_WINDOW / 4 * 3;
        unwrittenBytes = unacknowledged == 0 || isSuspended ? 0 : bytesKnownUnwritten();
        return unwrittenBytes - before;
    }

    /** The bytes of its deliveries that the connection has not yet written; 0 if they are too few for it to report. */
    private int bytesKnownUnwritten() {
        int inFlight = QueuePort.WINDOW_BYTES - windowBytes;
        return inFlight < REPORT_BYTES ? 0 : inFlight;
    }

    /**
     * Stops or resumes deliveries to this consumer because memory for unsettled deliveries is short. A throttled
     * consumer gets no message, whatever its prefetch limit.
     */
    public void setThrottled(boolean on) {
        isThrottled = on;
    }

    /**
     * Whether it has capacity for a message. A consumer that lacks only credit counts, because it asks for credit when
     * its turn comes.
     */
    public boolean hasRoom() {
        return windowBytes > 0
                && !wantsCredit
                && !isHeldBack
                && !isThrottled
                && (noAck
                        || ((prefetch == 0 || unacknowledged < prefetch)
                                && unacknowledged - prefetchRaise < deliveryWindow));
    }

    /**
     * Whether the consumer can take a message, now that it is next in the rotation. If it lacks only credit, it asks
     * for some.
     */
    public boolean takesTurn() {
        if (hasRoom() && needsCredit && credit == 0) {
            wantsCredit = true;
            endpoint.wantsCredit(this);
        }
        return hasRoom();
    }

    @Override
    public String toString() {
        return "consumer '" + tag + "'";
    }
}
