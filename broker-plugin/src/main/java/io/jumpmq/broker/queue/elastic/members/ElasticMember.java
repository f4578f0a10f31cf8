package io.jumpmq.broker.queue.elastic.members;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.elastic.turns.Turns;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.window.DeliveryWindow;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A member of an elastic queue: its consumers, and what is known of the active one. */
public final class ElasticMember extends Owner {
    private final String id;

    /** Its consumers, by descending priority and then by age. The first is active; the others stand by. */
    private final List<QueueConsumer> consumers = new ArrayList<>(1);

    // These three describe its active consumer.
    private ConsumerProfile profile = new ConsumerProfile();
    private FailureStreak failures = new FailureStreak();
    private @Nullable DeliveryWindow window;

    /** The last time at which it was found to lag, to miss its turns, or to fail alone. */
    private long behindAtMillis = Long.MIN_VALUE;

    private boolean isSlow;
    private boolean hangs;
    private int delivered;

    ElasticMember(String id, Turns turns) {
        super(turns);
        this.id = id;
    }

    public static @Nullable ElasticMember of(@Nullable QueueConsumer consumer) {
        return consumer == null ? null : (ElasticMember) consumer.member();
    }

    /** The member whose active consumer has an unsettled delivery; null if there is none. */
    public static @Nullable ElasticMember holding(QueueEntry entry) {
        ElasticMember member = of(entry.consumer());
        return member != null && member.active() == entry.consumer() ? member : null;
    }

    /** Whether the consumer of an unsettled delivery has acknowledged a later one. Always false in a plain queue. */
    public static boolean isPassed(QueueEntry entry) {
        ElasticMember member = holding(entry);
        return member != null && member.profile.pattern().hasPassed(((BucketEntry) entry).deliveryNumber());
    }

    public String id() {
        return id;
    }

    public List<QueueConsumer> consumers() {
        return consumers;
    }

    /** Makes its first consumer the active one. */
    void activate() {
        QueueConsumer first = consumers.isEmpty() ? null : consumers.get(0);
        if (first != active()) {
            profile = new ConsumerProfile();
            failures = new FailureStreak();
            window = first == null
                    ? null
                    : new DeliveryWindow(profile.pattern(), first.options().concurrency());
            setActive(first);
        }
    }

    public ConsumerProfile profile() {
        return profile;
    }

    public FailureStreak failures() {
        return failures;
    }

    /** Null while it has no consumer. */
    @Nullable DeliveryWindow window() {
        return window;
    }

    public void noteBehind(long nowMillis) {
        behindAtMillis = nowMillis;
    }

    public boolean hasKeptUpSince(long millis) {
        return behindAtMillis <= millis;
    }

    /** Whether it was last found clearly slower than the typical member. */
    public boolean isSlow() {
        return isSlow;
    }

    public void setSlow(boolean on) {
        isSlow = on;
    }

    /** Whether it was last found to have stopped acknowledging. */
    public boolean hangs() {
        return hangs;
    }

    public void setHangs(boolean on) {
        hangs = on;
    }

    /** The number of its recent deliveries. It is counted only with {@code x-balance=free}. */
    public int delivered() {
        return delivered;
    }

    void setDelivered(int count) {
        delivered = count;
    }

    /**
     * The number of messages by which it is behind: its ready messages minus its unsettled deliveries. The deliveries
     * are subtracted because each may have a ready message behind it in its bucket that waits only for the settlement.
     */
    int lag() {
        return Math.max(0, ready() - unsettled());
    }

    /** The unsettled deliveries of its active consumer. */
    public int unsettled() {
        QueueConsumer active = active();
        return active == null ? 0 : active.unacknowledged();
    }

    @Override
    protected int buffered() {
        QueueConsumer active = active();
        return active == null ? 0 : profile.pattern().buffered(active.delivered(), active.unacknowledged());
    }
}
