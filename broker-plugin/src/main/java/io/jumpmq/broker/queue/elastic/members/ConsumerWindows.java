package io.jumpmq.broker.queue.elastic.members;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.lines.BucketDemand;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.window.AckPattern;
import io.jumpmq.broker.queue.window.DeliveryWindow;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Keeps each active consumer's {@link ConsumerProfile} and {@link DeliveryWindow} up to date, and charges tenants for its time. */
public final class ConsumerWindows {
    private final Buckets buckets;
    private ElasticSettings settings;

    /** The pattern of the consumer that acknowledged last. A new consumer probably runs the same program. */
    private AckPattern usual = new AckPattern();

    private long reviewMillis = QueueEntry.NEVER;

    ConsumerWindows(Buckets buckets, ElasticSettings settings) {
        this.buckets = buckets;
        this.settings = settings;
    }

    /** A call of {@link #apply} for each member must follow. */
    void adopt(ElasticSettings next) {
        settings = next;
    }

    /**
     * Limits a member's consumer if its buffer would otherwise keep tenants from their turns, or keys from other consumers, or if
     * it has stated its concurrency. To be called after each change of the window, the settings or the prefetch limit.
     */
    void apply(ElasticMember member) {
        DeliveryWindow window = member.window();
        QueueConsumer consumer = member.active();
        if (window != null && consumer != null) {
            boolean applies = consumer.options().concurrency() > 0
                    || settings.tenants() != null
                    || (settings.balance().movesByLag() && consumer.hasNoPrefetchLimit());
            consumer.setDeliveryWindow(applies ? window.size() : QueueConsumer.NO_WINDOW);
        }
    }

    /** Notes a delivery that already counts among its consumer's unsettled ones. */
    public void delivered(QueueEntry entry, long nowMillis) {
        ElasticMember member = ElasticMember.holding(entry);
        if (member != null && member.unsettled() == 1) {
            member.profile().pattern().wokeUp(nowMillis);
        }
        planReview(entry.consumer(), nowMillis);
    }

    /** Notes that a client has finished a message, which still counts among its unsettled deliveries. */
    public void finished(BucketEntry entry, long nowMillis) {
        ElasticMember member = ElasticMember.holding(entry);
        long latencyMillis = entry.unsettledMillis(nowMillis);
        if (member != null) {
            ConsumerProfile profile = member.profile();
            BucketDemand demand = buckets.get(entry.bucket()).demand();
            QueueConsumer consumer = Objects.requireNonNull(member.active());
            profile.acknowledged(consumer, entry.deliveryNumber(), demand, latencyMillis, nowMillis);
            Objects.requireNonNull(member.window())
                    .acknowledged(entry.depth(), consumer.delivered(), consumer.unacknowledged(), latencyMillis);
            usual = profile.pattern();
            charge(entry, profile, profile.costMillis(latencyMillis));
        } else if (entry.fetched()) {
            buckets.turns().took(entry.tenant(), latencyMillis);
        }
    }

    /** Charges a tenant for the time of a failed attempt, so that its retries use only its own share. */
    public void failed(BucketEntry entry, long nowMillis) {
        ElasticMember member = ElasticMember.holding(entry);
        if (member != null) {
            charge(entry, member.profile(), member.profile().failed(entry.unsettledMillis(nowMillis), nowMillis));
        }
    }

    private void charge(BucketEntry entry, ConsumerProfile profile, long millis) {
        if (profile.isKnown()) { // Until then, a thread pool would seem to need next to no time.
            buckets.turns().took(entry.tenant(), millis);
        }
    }

    // Silent consumers.

    /**
     * Whether a member's consumer may be silent only because its batch is incomplete: it has room, and holds fewer deliveries than
     * it has stated, or than two of its batches. One batch would not be enough, because a batch can arrive in parts.
     */
    public boolean mayAwaitBatch(ElasticMember member) {
        QueueConsumer consumer = Objects.requireNonNull(member.active());
        AckPattern pattern = member.profile().pattern();
        double batch = (pattern.hasAcknowledged() ? pattern : usual).batchSize();
        return consumer.hasRoom()
                && consumer.unacknowledged() < Math.max(consumer.options().concurrency(), 2 * batch);
    }

    void planReview(@Nullable QueueConsumer consumer, long nowMillis) {
        if (consumer != null && consumer.hasDeliveryWindow() && consumer.unacknowledged() > 0) {
            reviewMillis = Math.min(reviewMillis, nowMillis + AckPattern.SILENT_MILLIS);
        }
    }

    long nextDeadline() {
        return reviewMillis;
    }

    /** Widens the windows of silent consumers, and passes on each consumer that may take more. */
    void review(List<ElasticMember> members, Consumer<QueueConsumer> resume, long nowMillis) {
        reviewMillis = QueueEntry.NEVER;
        boolean isAnyResponsive = members.stream().anyMatch(member -> isResponsive(member, nowMillis));
        for (ElasticMember member : members) {
            DeliveryWindow window = member.window();
            if (window != null
                    && window.widenIfSilent(member.unsettled(), leastDeliveries(member, isAnyResponsive), nowMillis)) {
                resume.accept(Objects.requireNonNull(member.active()));
            }
            planReview(member.active(), nowMillis);
        }
    }

    private static boolean isResponsive(ElasticMember member, long nowMillis) {
        return member.active() != null
                && (member.unsettled() == 0 || !member.profile().pattern().isSilent(nowMillis));
    }

    /**
     * How many deliveries a silent consumer may have at once.
     *
     * <p>The number doubles each time unless someone gains from the messages that are held back: other tenants, or another
     * consumer that can take over from one that has stopped. A new consumer has not stopped. Its first batch must be complete
     * before the balancer takes it for stalled.
     */
    private int leastDeliveries(ElasticMember member, boolean isAnotherResponsive) {
        boolean isNew = !member.profile().pattern().hasAcknowledged();
        boolean holdsBack = settings.tenants() != null || (isAnotherResponsive && !isNew);
        return Math.max(isNew ? (int) Math.ceil(usual.concurrency()) : 0, holdsBack ? 0 : 2 * member.unsettled());
    }
}
