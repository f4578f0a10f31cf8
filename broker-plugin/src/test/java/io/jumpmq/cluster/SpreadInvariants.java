package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.cluster.SharingWorker.Delivery;
import io.jumpmq.cluster.SharingWorker.Profile;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks the promises of {@code spread-consumers} on a {@link SharedRing}, from the workers' deliveries alone. A queue's
 * <i>active</i> worker is the one that got its last delivery. A queue <i>moves</i> when another worker gets one. The ring has
 * <i>settled</i> once the workers and the ring have been the same for long enough, without a fault.
 *
 * <ul>
 * <li><b>In order:</b> a queue never has deliveries at two workers or threads, unless the first one's node is lost, or one has them
 *     from a replaced leader. A fault may also cancel the consumer of a classic queue before its worker learns of that.
 * <li><b>Nothing is redelivered,</b> unless the worker that had the job has left, or a fault or a retirement explains it.
 * <li><b>Even:</b> on a settled ring, the shares of the workers differ by less than the largest and the smallest weight
 *     together, and so do those of one worker's threads. That needs at most {@link SpreadLimits#pairs} pairs of a queue and a worker.
 * <li><b>Every worker works:</b> the first worker leaves most of a backlog to the others, and one that keeps restarting gets jobs.
 * <li><b>A worker that hangs</b> gets no further queue while another can take it.
 * <li><b>Names:</b> a ring that settles with the same weights and the same names gives each queue the same worker.
 * <li><b>The user's choice wins:</b> on a settled ring, only workers with the highest priority are active. No queue ever
 *     moves to a lower priority while its worker stays.
 * <li><b>Stable:</b> no queue of a settled ring moves until the workers or the ring change, even during faults.
 * <li><b>Quiet:</b> between two settled states, no queue leaves a running worker more often than the workers and the ring
 *     have changed.
 * <li><b>Progress:</b> a queue with a waiting job delivers at once if no worker has a delivery of it. Otherwise it delivers
 *     when a hand-over's time is up.
 * </ul>
 */
final class SpreadInvariants {
    static final String HAND_OVERS = "hand-overs between running workers";
    static final String TAKEOVERS = "takeovers from a worker that has left";
    static final String CLEAN_STOPS = "takeovers from a worker that has cancelled";
    static final String EVEN = "checks of even shares";
    static final String PRIORITIES = "checks beside a worker with a lower priority";
    static final String STABLE = "deliveries of a settled ring after a new leader";
    static final String RECYCLED = "checks of a worker that keeps restarting";
    static final String BACKLOGS = "checks of the first worker on a backlog";
    static final String THREADS = "checks of even shares among threads";
    static final String HUNG = "queues that move beside a worker that hangs";
    static final String NAMES = "checks of workers with the same names";
    static final String ABANDONED = "hand-overs that a queue gave up";

    private static final long NEVER = Long.MIN_VALUE / 2;

    /** All queues know within this time that a worker hangs. */
    static final long HUNG_MILLIS = 20_000;

    /** A worker that keeps restarting, with the number of its deliveries since some time. */
    private static final class Recycled {
        final Profile worker;
        final long sinceMillis;
        int deliveries;

        Recycled(Profile worker, long sinceMillis) {
            this.worker = worker;
            this.sinceMillis = sinceMillis;
        }
    }

    /** What the workers have seen of one queue. */
    private static final class Seen {
        final boolean isQuorum;

        @Nullable SharingWorker active;

        int channel;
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

    /** The time within which the queues follow a change, even after a pause that has stalled. */
    final long settleMillis;

    private final SharedRingHost host;
    private final EventCounts counts;
    private final SharedRingLedger ledger;
    private final Collection<SharingWorker> workers;
    private final SpreadLimits limits;
    private final SharedRingCaches caches;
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

    private @Nullable Recycled recycled;

    /** For each ring and set of named workers that has settled, the workers of the queues. */
    private final Map<String, List<String>> namedOwners = new HashMap<>();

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
        this.caches = new SharedRingCaches(counts, this::mayOverlap);
        this.settleMillis = 13 * Math.max(limits.steadyMillis(), limits.stallMillis())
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

    boolean wasCalmSince(long millis) {
        return troubleMillis < millis - host.reactionMillis();
    }

    // Deliveries.

    /** Call it once all workers have read what the brokers have sent. */
    void check(Delivery delivery) {
        host.trace(delivery.queue() + " delivers " + delivery.job().name + " to " + delivery.worker());
        Seen queue = queues.get(delivery.queue());
        checkOneWorker(queue, delivery);
        checkNoRedelivery(delivery);
        caches.check(delivery);
        ledger.delivered(delivery);
        if (queue.active != null && queue.active != delivery.worker()) {
            checkMove(queue, queue.active, delivery);
        } else if (delivery.millis() - queue.pausedMillis >= limits.stallMillis()
                && delivery.worker().profile.batchSize() > 1) {
            counts.add(ABANDONED);
        }
        if (recycled != null && delivery.worker().profile.equals(recycled.worker)) {
            recycled.deliveries++;
        }
        counts.add(STABLE, isSettled() && newLeaderMillis > settledMillis ? 1 : 0);
        queue.active = delivery.worker();
        queue.channel = delivery.channel();
        queue.deliveredMillis = delivery.millis();
        queue.pausedMillis = delivery.millis();
        queue.idleMillis = delivery.millis();
    }

    private void checkOneWorker(Seen queue, Delivery delivery) {
        workers.stream()
                .flatMap(worker -> worker.held(delivery.queue()))
                .filter(held -> held.worker() != delivery.worker() || held.channel() != delivery.channel())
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
        checkNotHung(delivery);
        if (!from.isOpen() || from.hasCancelled()) {
            counts.add(from.isOpen() ? CLEAN_STOPS : TAKEOVERS);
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

    private void checkNotHung(Delivery moved) {
        long sinceMillis = moved.millis() - HUNG_MILLIS;
        List<SharingWorker> hung = workers.stream()
                .filter(worker -> worker.hangs && worker.held().anyMatch(held -> held.millis() < sinceMillis))
                .toList();
        boolean hasChoice = workers.stream().anyMatch(worker -> !worker.hangs && worker.hasAllSubscriptions());
        if (!hung.isEmpty() && hasChoice && wasCalmSince(sinceMillis)) {
            counts.add(HUNG);
            assertThat(hung).as("the workers that hang, at %s", moved).doesNotContain(moved.worker());
        }
    }

    void watchRecycled(Profile worker) {
        recycled = new Recycled(worker, host.nowMillis());
    }

    /** Call it when that worker has left. With more workers than queues, or too many pairs, it may rightly have got no queue. */
    void checkRecycled(int queueCount) {
        int workerCount =
                1 + (int) workers.stream().filter(SharingWorker::isOpen).count();
        if (wasCalmSince(recycled.sinceMillis)
                && workerCount <= queueCount
                && workerCount * queueCount <= limits.pairs()) {
            counts.add(RECYCLED);
            assertThat(recycled.deliveries)
                    .as("the deliveries to %s", recycled.worker)
                    .isPositive();
        }
        recycled = null;
    }

    void checkBacklogIsLeft(Profile first, int backlog) {
        if (wasCalmSince(host.nowMillis() - 10_000)) {
            counts.add(BACKLOGS);
            assertThat(workers.stream()
                            .filter(worker -> worker.profile.equals(first))
                            .flatMap(SharingWorker::held)
                            .count())
                    .as("the deliveries that %s holds", first)
                    .isLessThan(backlog / 2);
        }
    }

    // Time.

    void checkProgress() {
        long nowMillis = host.nowMillis();
        boolean isDue = wasCalmSince(nowMillis) && ringWaitMillis < nowMillis - host.reactionMillis();
        queues.forEach((name, queue) -> {
            if (!isDue
                    || !ledger.waitsIn(name, ringWaitMillis)
                    || workers.stream().noneMatch(worker -> worker.isSubscribedTo(name))
                    || isStillSubscribing(queue.active)
                    || isInALine(name)) {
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

    /** Whether one of a queue's deliveries waits behind those of other queues. */
    private boolean isInALine(String queue) {
        return workers.stream()
                .anyMatch(worker -> worker.profile.threads() > 0
                        && worker.held(queue).findAny().isPresent());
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
        checkNames(weights, shares.keySet());
        if (weights.size() * shares.size() > limits.pairs()) {
            return;
        }
        checkEven(shares.values(), weights);
        counts.add(EVEN, shares.size() > 1 ? 1 : 0);
        shares.keySet().stream()
                .filter(worker -> worker.profile.threads() > 1)
                .forEach(worker -> checkThreads(worker, weights));
    }

    private void checkEven(Collection<Integer> shares, Map<String, Integer> weights) {
        assertThat(Collections.max(shares) - Collections.min(shares))
                .as("the largest difference in %s, with the weights %s", shares, weights)
                .isLessThan(Collections.max(weights.values()) + Collections.min(weights.values()));
    }

    private void checkThreads(SharingWorker worker, Map<String, Integer> weights) {
        List<Integer> shares = new ArrayList<>(Collections.nCopies(worker.profile.threads(), 0));
        Map<String, Integer> own = new HashMap<>(weights);
        own.keySet().removeIf(name -> queues.get(name).active != worker);
        own.forEach((name, weight) -> {
            int thread = queues.get(name).channel - 1;
            shares.set(thread, shares.get(thread) + weight);
        });
        if (own.size() > 1) {
            checkEven(shares, own);
            counts.add(THREADS);
        }
    }

    private void checkNames(Map<String, Integer> weights, Collection<SharingWorker> candidates) {
        if (candidates.stream().allMatch(worker -> worker.profile.isNamed())) {
            String setting = weights + " among "
                    + candidates.stream()
                            .map(worker -> worker.profile.name())
                            .sorted()
                            .toList();
            List<String> owners = weights.keySet().stream()
                    .map(name -> queues.get(name).active.profile.name())
                    .toList();
            List<String> before = namedOwners.put(setting, owners);
            if (before != null) {
                assertThat(owners).as("the workers of %s", setting).isEqualTo(before);
                counts.add(NAMES);
            }
        }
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
