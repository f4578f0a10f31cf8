package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.cluster.SharingWorker.Delivery;
import io.jumpmq.cluster.SharingWorker.Profile;
import io.jumpmq.simulation.EventCounts;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks the promises of {@code spread-consumers} on a {@link SharedRing}, from the workers' deliveries alone. A queue's
 * <i>active</i> worker is the one that got its last delivery. A queue <i>moves</i> when another worker gets one. The ring has
 * <i>settled</i> once the workers and the ring have been the same for long enough, without a fault.
 *
 * <ul>
 * <li><b>In order:</b> a queue never has deliveries at two workers, unless the first one's node is lost, or one has them
 *     from a replaced leader. A fault may also cancel the consumer of a classic queue before its worker learns of that.
 * <li><b>Nothing is redelivered,</b> unless the worker that had the job has left, or a fault or a retirement explains it.
 * <li><b>Even:</b> on a settled ring, the shares of the workers differ by at most one queue's weight, unless
 *     the ring has more pairs of a queue and a worker than {@link SpreadLimits#pairs}.
 * <li><b>The user's choice wins:</b> on a settled ring, only workers with the highest priority are active. No queue ever
 *     moves to a lower priority while its worker stays.
 * <li><b>Stable:</b> no queue of a settled ring moves until the workers or the ring change, even during faults.
 * <li><b>Quiet:</b> between two settled states, no queue leaves a running worker more often than the workers and the ring
 *     have changed. A worker in a crash loop gets at most a tenth of the deliveries.
 * <li><b>Progress:</b> a queue with a waiting job delivers at once if no worker has a delivery of it. Otherwise it delivers
 *     when a hand-over's time is up.
 * </ul>
 */
final class SpreadInvariants {
    static final String HAND_OVERS = "hand-overs between running workers";
    static final String TAKEOVERS = "takeovers from a worker that has left";
    static final String EVEN = "checks of even shares";
    static final String PRIORITIES = "checks beside a worker with a lower priority";
    static final String STABLE = "deliveries of a settled ring after a new leader";
    static final String CRASH_LOOPS = "checks of a crash loop";
    static final String ABANDONED = "hand-overs that a queue gave up";

    private static final long NEVER = Long.MIN_VALUE / 2;

    /** A worker in a crash loop, with the numbers of its deliveries and of all since some time. */
    private static final class CrashLoop {
        final Profile worker;
        final long sinceMillis;
        int own;
        int all;

        CrashLoop(Profile worker, long sinceMillis) {
            this.worker = worker;
            this.sinceMillis = sinceMillis;
        }
    }

    /** What the workers have seen of one queue. */
    private static final class Seen {
        final boolean isQuorum;

        @Nullable SharingWorker active;

        long deliveredMillis;

        /** How often it has left a running worker since the ring last settled. */
        int handOvers;

        // Since when a job has waited without a delivery, and since when no worker has had a delivery either.
        long pausedMillis;
        long idleMillis;

        Seen(boolean isQuorum) {
            this.isQuorum = isQuorum;
        }
    }

    /** The time within which the queues follow a change, even if they suspect a crash loop. */
    final long settleMillis;

    private final SharedRingHost host;
    private final EventCounts counts;
    private final SharedRingLedger ledger;
    private final Collection<SharingWorker> workers;
    private final SpreadLimits limits;
    private final Map<String, Seen> queues = new LinkedHashMap<>();

    // When each of these last happened or lasted.
    private long changeMillis;
    private long troubleMillis = NEVER;
    private long newLeaderMillis = NEVER;
    private long leaveMillis = NEVER;
    private long retirementMillis = NEVER;
    private long ringWaitMillis = NEVER;

    /** When the ring last settled. */
    private long settledMillis = NEVER;

    /** The number of changes since then. */
    private int changes;

    private @Nullable CrashLoop crashLoop;

    /** @param workers the open connections */
    SpreadInvariants(
            SharedRingHost host,
            EventCounts counts,
            SharedRingLedger ledger,
            Collection<SharingWorker> workers,
            SpreadLimits limits) {
        this.host = host;
        this.counts = counts;
        this.ledger = ledger;
        this.workers = workers;
        this.limits = limits;
        this.settleMillis = limits.shortStayMillis()
                + 3 * limits.steadyMillis()
                + SharedRing.PREFETCHED_MILLIS
                + 3 * host.reactionMillis();
    }

    void declared(String queue, boolean isQuorum) {
        queues.put(queue, new Seen(isQuorum));
    }

    // What may explain a move.

    /** Notes that a worker has joined or left, or that the operator has changed the ring. */
    void changed() {
        changes++;
        changing();
    }

    /** Notes that a change is still under way. */
    void changing() {
        changeMillis = host.nowMillis();
    }

    void workerLeft() {
        leaveMillis = host.nowMillis();
        changed();
    }

    void inTrouble() {
        troubleMillis = host.nowMillis();
    }

    void leaderChanged() {
        newLeaderMillis = host.nowMillis();
        inTrouble();
    }

    void retiring() {
        retirementMillis = host.nowMillis();
        ringWaits();
        changing();
    }

    /** Notes that the ring's keys move, so that its queues may hold jobs. */
    void ringWaits() {
        ringWaitMillis = host.nowMillis();
    }

    boolean isSettled() {
        return settledMillis > changeMillis;
    }

    private boolean wasCalmSince(long millis) {
        return troubleMillis < millis - host.reactionMillis();
    }

    // Deliveries.

    /** Call it once all workers have read what the brokers have sent. */
    void check(Delivery delivery) {
        host.trace(delivery.queue() + " delivers " + delivery.job().name + " to " + delivery.worker());
        Seen queue = queues.get(delivery.queue());
        checkOneWorker(queue, delivery);
        checkNoRedelivery(delivery);
        ledger.delivered(delivery);
        if (queue.active != null && queue.active != delivery.worker()) {
            checkMove(queue, queue.active, delivery);
        } else if (delivery.millis() - queue.pausedMillis >= limits.stallMillis()
                && delivery.worker().profile.batchSize() > 1) {
            counts.add(ABANDONED);
        }
        if (crashLoop != null) {
            crashLoop.all++;
            crashLoop.own += delivery.worker().profile.equals(crashLoop.worker) ? 1 : 0;
        }
        counts.add(STABLE, isSettled() && newLeaderMillis > settledMillis ? 1 : 0);
        queue.active = delivery.worker();
        queue.deliveredMillis = delivery.millis();
        queue.pausedMillis = delivery.millis();
        queue.idleMillis = delivery.millis();
    }

    private void checkOneWorker(Seen queue, Delivery delivery) {
        workers.stream()
                .filter(worker -> worker != delivery.worker())
                .flatMap(worker -> worker.held(delivery.queue()))
                .forEach(held -> assertThat(queue.isQuorum ? mayOverlap(held, delivery) : !wasCalmSince(held.millis()))
                        .as("a lost node explains %s beside %s", delivery, held)
                        .isTrue());
    }

    private boolean mayOverlap(Delivery held, Delivery next) {
        return held.isLeaderReplaced()
                || next.isLeaderReplaced()
                || host.wasLostSince(held.worker().node, held.millis() - host.reactionMillis());
    }

    private void checkNoRedelivery(Delivery delivery) {
        SharedRingLedger.Entry entry = ledger.entryOf(delivery.job());
        Delivery last = entry.lastDelivery;
        if (last == null && !delivery.isRedelivered()) {
            return;
        }
        long sinceMillis = entry.publishedMillis - host.reactionMillis();
        // A delivery may have been in flight to a worker that has left.
        boolean hasWorkerLeft =
                last == null ? leaveMillis >= sinceMillis : !last.worker().isOpen();
        assertThat(hasWorkerLeft || retirementMillis >= sinceMillis || !wasCalmSince(entry.publishedMillis))
                .as("a leave, a retirement or a fault explains the repeat %s after %s", delivery, last)
                .isTrue();
    }

    private void checkMove(Seen queue, SharingWorker from, Delivery delivery) {
        if (!from.isOpen()) {
            counts.add(TAKEOVERS);
            return;
        }
        boolean hasLostWorker = workers.stream().anyMatch(worker -> host.wasLostSince(worker.node, settledMillis))
                || (!queue.isQuorum && !wasCalmSince(settledMillis));
        if (isSettled() && hasLostWorker) {
            changed();
        }
        assertThat(isSettled())
                .as(
                        "%s leaves %s, although the ring and its workers are the same: %s",
                        delivery.queue(), from, delivery)
                .isFalse();
        counts.add(HAND_OVERS);
        if (settledMillis != NEVER && wasCalmSince(settledMillis)) {
            assertThat(++queue.handOvers)
                    .as("the hand-overs of %s since %d ms", delivery.queue(), settledMillis)
                    .isLessThanOrEqualTo(changes);
            assertThat(delivery.worker().profile.priority())
                    .as("the priority of %s, which takes %s from %s", delivery.worker(), delivery.queue(), from)
                    .isGreaterThanOrEqualTo(from.profile.priority());
        }
    }

    void watchCrashLoop(Profile worker) {
        // A new leader has not seen the first crashes.
        crashLoop = wasCalmSince(settledMillis) ? new CrashLoop(worker, host.nowMillis()) : null;
    }

    void checkCrashLoop() {
        if (crashLoop != null && wasCalmSince(crashLoop.sinceMillis)) {
            counts.add(CRASH_LOOPS);
            assertThat(crashLoop.own)
                    .as("the deliveries to a worker in a crash loop, of %d", crashLoop.all)
                    .isLessThanOrEqualTo(crashLoop.all / 10);
        }
        crashLoop = null;
    }

    // Time.

    void checkProgress() {
        long nowMillis = host.nowMillis();
        boolean isDue = wasCalmSince(nowMillis) && ringWaitMillis < nowMillis - host.reactionMillis();
        queues.forEach((name, queue) -> {
            if (!isDue
                    || !ledger.waitsIn(name, ringWaitMillis)
                    || workers.stream().noneMatch(worker -> worker.isSubscribedTo(name))
                    || isStillSubscribing(queue.active)) {
                queue.pausedMillis = nowMillis;
                queue.idleMillis = nowMillis;
            } else if (workers.stream()
                    .anyMatch(worker -> worker.held(name).findAny().isPresent())) {
                queue.idleMillis = nowMillis;
            }
            if (nowMillis - queue.idleMillis > host.reactionMillis()) {
                throw new AssertionError(name + " has served no worker since " + queue.idleMillis + " ms");
            } else if (nowMillis - queue.pausedMillis
                    > limits.lastStallMillis() + SharedRing.PREFETCHED_MILLIS + host.reactionMillis()) {
                throw new AssertionError(
                        name + " has waited for " + queue.active + " since " + queue.pausedMillis + " ms");
            }
        });
    }

    /** A connection's acknowledgements wait behind its subscriptions, each of which may need another node. */
    private static boolean isStillSubscribing(@Nullable SharingWorker worker) {
        return worker != null && worker.isOpen() && !worker.hasAllSubscriptions() && worker.peer.isWaiting();
    }

    /**
     * Checks the shares as soon as the ring has settled, and each of its queues has delivered since.
     *
     * @param weights the ring's queues
     */
    void checkShares(Map<String, Integer> weights, boolean isSpread) {
        long dueMillis = Math.max(changeMillis, troubleMillis) + settleMillis;
        if (isSettled() || weights.keySet().stream().anyMatch(name -> queues.get(name).deliveredMillis < dueMillis)) {
            return;
        }
        if (isSpread) {
            checkCandidates(weights);
        }
        host.trace("the shared ring has settled");
        settledMillis = host.nowMillis();
        changes = 0;
        queues.forEach((name, queue) -> {
            queue.handOvers = 0;
            queue.active = weights.containsKey(name) ? queue.active : null;
        });
    }

    private void checkCandidates(Map<String, Integer> weights) {
        int highest = workers.stream()
                .mapToInt(worker -> worker.profile.priority())
                .max()
                .orElseThrow();
        Map<SharingWorker, Integer> shares = new HashMap<>();
        workers.stream()
                .filter(worker -> worker.profile.priority() == highest)
                .forEach(worker -> shares.put(worker, 0));
        counts.add(PRIORITIES, shares.size() < workers.size() ? 1 : 0);
        if (shares.keySet().stream().anyMatch(worker -> worker.profile.queues().size() < queues.size())) {
            return;
        }
        weights.forEach((name, weight) -> {
            SharingWorker active = queues.get(name).active;
            assertThat(shares).as("the workers that may have %s", name).containsKey(active);
            shares.merge(active, weight, Integer::sum);
        });
        if (weights.size() * shares.size() > limits.pairs()) {
            return;
        }
        assertThat(Collections.max(shares.values()) - Collections.min(shares.values()))
                .as("the largest difference in %s, with the weights %s", shares, weights)
                .isLessThanOrEqualTo(Collections.max(weights.values()));
        counts.add(EVEN, shares.size() > 1 ? 1 : 0);
    }

    @Override
    public String toString() {
        StringBuilder text =
                new StringBuilder("changed at " + changeMillis + " ms, trouble at " + troubleMillis + " ms");
        queues.forEach(
                (name, queue) -> text.append(", ").append(name).append(" at ").append(queue.active));
        return text.toString();
    }
}
