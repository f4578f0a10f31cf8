package io.jumpmq.broker.leader;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.Claimable;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides, for a group of resumptions, which consumers keep the unsettled deliveries that they claim, and records those
 * messages as delivered to them. A consumer that another one keeps out of the queue keeps nothing, because the other one
 * would overtake those messages.
 */
final class Claims {
    /**
     * Orders competing claims to one message. The later leader epoch wins. Within an epoch, a claim for a consumer wins
     * against one without a consumer, because the latter stems from an earlier delivery that the client has already
     * settled.
     */
    private static final Comparator<Resumption.Claim> STRENGTH = Comparator.comparingLong(Resumption.Claim::epoch)
            .thenComparing(claim -> claim.consumer() != Resumption.Claim.NO_CONSUMER);

    private final Claimable core;
    private final LocalConsumers consumers;
    private final long oldestEpoch;

    /** The strongest claim to each position. */
    private final Map<Long, Resumption.Claim> strongest = new HashMap<>();

    /**
     * Prepares to decide the claims of a group of resumptions.
     *
     * @param oldestEpoch claims from earlier leader epochs are refused, because their positions may belong to other
     *     messages now
     */
    Claims(Claimable core, LocalConsumers consumers, long oldestEpoch, List<PendingResumption> group) {
        this.core = core;
        this.consumers = consumers;
        this.oldestEpoch = oldestEpoch;
        for (PendingResumption pending : group) {
            for (Resumption.Claim claim : pending.resumption.claims()) {
                strongest.merge(
                        claim.position(), claim, (one, other) -> STRENGTH.compare(one, other) >= 0 ? one : other);
            }
        }
    }

    /**
     * Returns, for each claim of a resumption, the attempt number by which to settle the delivery, or {@link
     * Resumed#GONE} or {@link Resumed#REFUSED}.
     *
     * @param numbers the numbers of the resumption's consumers, as in {@link Resumed#consumers}
     */
    List<Integer> grant(PendingResumption pending, List<Long> numbers) {
        Map<Long, Delivery> outstanding = new HashMap<>();
        outstanding(pending.resumption.replaced()).forEach(delivery -> outstanding.put(delivery.position(), delivery));
        List<Integer> attempts = new ArrayList<>();
        for (Resumption.Claim claim : pending.resumption.claims()) {
            boolean hasConsumer = claim.consumer() != Resumption.Claim.NO_CONSUMER;
            LocalConsumer joined = hasConsumer ? consumers.get(numbers.get(claim.consumer())) : null;
            QueueConsumer consumer = joined == null ? departedOf(claim) : joined.consumer();
            Delivery delivery = outstanding.get(claim.position());
            Stored stored = pending.claimed.get(claim.position());
            if (claim.epoch() < oldestEpoch || (hasConsumer && joined == null)) {
                attempts.add(Resumed.REFUSED);
            } else if (delivery != null) {
                attempts.add(core.keep(delivery, consumer));
            } else if (pending.isGone(claim.position())) {
                attempts.add(core.holdBucket(claim, consumer));
            } else if (stored != null && strongest.remove(claim.position(), claim)) {
                attempts.add(core.claim(stored, consumer));
            } else {
                attempts.add(Resumed.REFUSED);
            }
        }
        return attempts;
    }

    /** Null unless the claim is that of a single active consumer that has left. */
    private @Nullable QueueConsumer departedOf(Resumption.Claim claim) {
        return claim.bucket() == Delivery.NO_BUCKET ? null : core.departed();
    }

    /** The unsettled deliveries that an origin had from this leader when its lane broke. */
    List<Delivery> outstanding(Resumption.Replaced replaced) {
        List<Delivery> all = new ArrayList<>(replaced.deliveries());
        all.addAll(core.heldBy(replaced.holder()));
        return all;
    }
}
