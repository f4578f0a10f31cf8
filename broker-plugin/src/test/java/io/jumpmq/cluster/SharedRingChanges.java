package io.jumpmq.cluster;

import static io.jumpmq.simulation.SimulatedNode.VHOST;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.cluster.SharedRing.Setting;
import io.jumpmq.cluster.SharingWorker.Profile;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Changes the workers, the weights and the policy of a {@link SharedRing}. Each change waits until the ring has settled after the
 * previous one, unless that takes too long because of the story's faults.
 */
final class SharedRingChanges {
    enum Kind {
        JOIN_OR_LEAVE,
        ROLLING_DEPLOYMENT,
        RECYCLED_WORKER,
        DEEP_PREFETCH_ON_A_BACKLOG,
        WORKER_WITH_THREADS,
        HANGING_WORKER,
        RESTARTS_UNDER_THE_SAME_NAMES,
        CLEAN_STOP,
        AMQP_10_RECEIVERS,
        BATCH_WORKER,
        PREFERRED_WORKERS,
        PARTIAL_WORKER,
        NEW_WEIGHTS,
        WEIGHTS_WITH_THE_SAME_SUM,
        RETIREMENT,
        SWITCH_OFF_AND_ON
    }

    private static final int BATCH_SIZE = 50;
    private static final int LIVES = 5;
    private static final int BACKLOG = 300;

    /** For how much longer than on a calm ring a change waits for the ring to settle. */
    private static final long MAX_DELAY_MILLIS = 20_000;

    /** A step that waits for the ring to settle. */
    private static final long SETTLED = -1;

    /** @param delayMillis the time since the previous step, or {@link #SETTLED} */
    private record Step(long delayMillis, Runnable action) {}

    private final SharedRing ring;
    private final SharedRingHost host;
    private final Dice dice;
    private final EventCounts counts;
    private final Setting setting;
    private final SpreadLimits limits;
    private final Deque<Step> steps = new ArrayDeque<>();

    /** The kinds that are still to come in this round. */
    private final List<Kind> round = new ArrayList<>();

    private long stepMillis;
    private int begun;
    private int profiles;
    private boolean hasPolicy;
    private boolean isSuspended;
    private boolean isWorkerHanging;

    SharedRingChanges(
            SharedRing ring, SharedRingHost host, Dice dice, EventCounts counts, Setting setting, SpreadLimits limits) {
        this.ring = ring;
        this.host = host;
        this.dice = dice;
        this.counts = counts;
        this.setting = setting;
        this.limits = limits;
        this.stepMillis = host.nowMillis();
        drawWeights();
        if (setting == Setting.POLICY) {
            setPolicy(true);
        }
        for (int workers = dice.between(2, 4); workers > 0; workers--) {
            ring.start(profile(0));
        }
        then(SETTLED, () -> {});
    }

    boolean isSpread() {
        return setting == Setting.ARGUMENT || hasPolicy;
    }

    /** While it is suspended, the current change ends, and no other begins. */
    void suspend(boolean on) {
        isSuspended = on;
    }

    boolean hasBegunEveryKind() {
        return begun >= Kind.values().length;
    }

    boolean isIdle() {
        return steps.isEmpty();
    }

    void step() {
        if (isWorkerHanging || ring.profiles().stream().anyMatch(profile -> profile.batchSize() > 1)) {
            ring.invariants.changing(); // Balance is optional while a worker does not settle in time.
        }
        Step next = steps.peek();
        long passedMillis = host.nowMillis() - stepMillis;
        if (next == null && !isSuspended) {
            if (round.isEmpty()) {
                round.addAll(List.of(Kind.values()));
            }
            Kind kind = round.remove(dice.below(round.size()));
            then(dice.below(4_000), () -> begin(kind));
        } else if (next != null
                && (next.delayMillis == SETTLED
                        ? ring.invariants.isSettled() || passedMillis >= ring.invariants.settleMillis + MAX_DELAY_MILLIS
                        : passedMillis >= next.delayMillis)) {
            stepMillis = host.nowMillis();
            steps.remove().action.run();
        }
    }

    private void then(long delayMillis, Runnable action) {
        steps.add(new Step(delayMillis, action));
    }

    private void begin(Kind kind) {
        host.trace("the shared ring meets " + kind);
        counts.add(kind.name());
        begun++;
        switch (kind) {
            case JOIN_OR_LEAVE -> joinOrLeave();
            case ROLLING_DEPLOYMENT -> deploy();
            case RECYCLED_WORKER -> recycle();
            case DEEP_PREFETCH_ON_A_BACKLOG -> startOnABacklog();
            case WORKER_WITH_THREADS -> visit(List.of(withThreads(dice.between(2, 3), false)));
            case HANGING_WORKER -> hangDuringADeployment();
            case RESTARTS_UNDER_THE_SAME_NAMES -> restartUnderTheSameNames();
            case CLEAN_STOP -> stopCleanly();
            case AMQP_10_RECEIVERS -> runReceivers();
            case BATCH_WORKER -> addBatchWorker();
            case PREFERRED_WORKERS -> visit(dice.oneIn(2) ? List.of(profile(1)) : List.of(profile(1), profile(1)));
            case PARTIAL_WORKER ->
                visit(List.of(profile(ring.queues.subList(dice.between(1, 4), ring.queues.size()), 0, 1)));
            case NEW_WEIGHTS -> drawWeights();
            case WEIGHTS_WITH_THE_SAME_SUM -> shiftWeight();
            case RETIREMENT -> retire();
            case SWITCH_OFF_AND_ON -> switchOffAndOn();
        }
        then(SETTLED, () -> {});
    }

    // Workers.

    private Profile profile(int priority) {
        return profile(ring.queues, priority, 1);
    }

    private Profile profile(List<String> queues, int priority, int batchSize) {
        return new Profile(
                "worker " + ++profiles,
                queues,
                priority,
                batchSize > 1 ? 2 * batchSize : dice.between(1, 4),
                dice.pick(List.of(0, 100, 400, 700)),
                dice.pick(List.of(0, 20, 60)),
                batchSize,
                0,
                dice.oneIn(3));
    }

    /** A worker with its client's default prefetch limit, each of whose threads subscribes to all queues. */
    private Profile withThreads(int threads, boolean isNamed) {
        return new Profile(
                "worker " + ++profiles, ring.queues, 0, dice.pick(List.of(0, 250)), 40, 0, 1, threads, isNamed);
    }

    private void joinOrLeave() {
        if (ring.profiles().size() < dice.between(2, 5)) {
            ring.start(profile(0));
        } else {
            ring.kill(dice.pick(ring.profiles()));
        }
    }

    /** Starts a new worker before each old one ends. */
    private void deploy() {
        for (Profile old : ring.profiles()) {
            then(dice.below(2_000), () -> ring.start(profile(0)));
            then(dice.below(2_000), () -> ring.kill(old));
        }
    }

    /** Runs some more workers until the ring has settled. */
    private void visit(List<Profile> visitors) {
        visitors.forEach(ring::start);
        then(SETTLED, () -> visitors.forEach(ring::kill));
    }

    /** The worker exits after some seconds, and starts again. Its last lives must not count for less than its first. */
    private void recycle() {
        Profile recycled = profile(0);
        long lifeMillis = 4 * limits.steadyMillis() + 2 * SharedRing.PREFETCHED_MILLIS;
        for (int life = 0; life < LIVES; life++) {
            then(dice.below(300), () -> ring.start(recycled));
            then(lifeMillis, () -> ring.kill(recycled));
            if (life == 1) {
                then(0, () -> ring.invariants.watchRecycled(recycled));
            }
        }
        then(0, () -> ring.invariants.checkRecycled(ring.weights().size()));
    }

    /** The first worker starts a second before the others. */
    private void startOnABacklog() {
        Profile first = withThreads(1, false);
        ring.profiles().forEach(ring::kill);
        then(1_000, () -> ring.publishBurst(BACKLOG));
        then(6_000, () -> ring.start(first));
        then(1_000, () -> {
            ring.invariants.checkBacklogIsLeft(first, BACKLOG);
            for (int others = dice.between(1, 3); others > 0; others--) {
                ring.start(withThreads(1, false));
            }
        });
    }

    private void hangDuringADeployment() {
        List<Profile> others = ring.profiles();
        Profile hanging = withThreads(1, false);
        ring.start(hanging);
        then(SETTLED, () -> setHanging(hanging, true));
        then(SpreadInvariants.HUNG_MILLIS + 5_000, () -> {});
        for (Profile old : others) {
            then(dice.below(2_000), () -> ring.start(profile(0)));
            then(2_000 + dice.below(2_000), () -> ring.kill(old));
        }
        then(5_000, () -> setHanging(hanging, false));
    }

    /** The worker cancels during a long job, as Spring does, and closes its connection when it has finished its prefetched jobs. */
    private void stopCleanly() {
        Profile stopping = withThreads(1, false);
        ring.start(stopping);
        then(1_000, () -> {});
        then(SETTLED, () -> setHanging(stopping, true));
        then(3_000, () -> ring.cancel(stopping));
        then(dice.between(2, 12) * 1_000L, () -> setHanging(stopping, false));
        then(4_000, () -> ring.kill(stopping));
    }

    private void runReceivers() {
        then(SETTLED, ring.receivers::attach);
        then(host.reactionMillis(), ring.receivers::attach);
        then(host.reactionMillis(), ring.receivers::stopFirst);
        then(host.reactionMillis(), ring.receivers::stopSecond);
    }

    private void setHanging(Profile profile, boolean on) {
        isWorkerHanging = on;
        ring.setHanging(profile, on);
    }

    private void restartUnderTheSameNames() {
        List<Profile> others = ring.profiles();
        List<Profile> named = List.of(withThreads(1, true), withThreads(1, true), withThreads(2, true));
        named.forEach(ring::start);
        then(2_000, () -> others.forEach(ring::kill));
        then(1_000, () -> {});
        then(SETTLED, () -> {});
        for (Profile profile : named) {
            then(dice.below(2_000), () -> ring.kill(profile));
            then(1 + dice.below(4_000), () -> ring.start(profile));
        }
        then(1_000, () -> {});
    }

    /** The batch worker gets all queues, because the others end. It does not settle when their successors want a share. */
    private void addBatchWorker() {
        List<Profile> others = ring.profiles();
        Profile batching = profile(ring.queues, 0, BATCH_SIZE);
        ring.start(batching);
        then(1_000, () -> others.forEach(ring::kill));
        then(1_000, () -> others.forEach(unused -> ring.start(profile(0))));
        then(
                ring.invariants.settleMillis + limits.lastStallMillis() + 2 * SharedRing.PREFETCHED_MILLIS,
                () -> ring.kill(batching));
    }

    // The ring.

    private void drawWeights() {
        Map<String, Integer> weights = new TreeMap<>();
        int bound = dice.pick(List.of(2, 4, 10));
        ring.queues.forEach(queue -> weights.put(queue, dice.between(1, bound)));
        setWeights(weights);
    }

    /** Moves some or all of one queue's weight to another queue. */
    private void shiftWeight() {
        Map<String, Integer> weights = new TreeMap<>(ring.weights());
        String from = dice.pick(List.copyOf(weights.keySet()));
        String to = dice.pick(
                ring.queues.stream().filter(queue -> !queue.equals(from)).toList());
        int shifted = 1 + dice.below(weights.get(from));
        weights.merge(from, -shifted, Integer::sum);
        weights.merge(to, shifted, Integer::sum);
        setWeights(weights);
    }

    private void setWeights(Map<String, Integer> weights) {
        List<Command.Weight> all = weights.keySet().stream()
                .map(queue -> new Command.Weight(DestinationKind.QUEUE, queue, weights.get(queue)))
                .toList();
        ring.ask(node -> new Command.SetWeights(VHOST, SharedRing.NAME, all, OptionalLong.empty()));
    }

    private void retire() {
        if (ring.weights().size() > 2) {
            List<String> retiring = List.of(dice.pick(List.copyOf(ring.weights().keySet())));
            ring.ask(node -> new Command.RetireQueues(VHOST, SharedRing.NAME, retiring, OptionalLong.empty()));
        }
    }

    /** A worker joins while the policy is off. The policy does not switch off a ring that has the argument. */
    private void switchOffAndOn() {
        setPolicy(false);
        then(1_000, this::joinOrLeave);
        then(SETTLED, () -> setPolicy(true));
    }

    private void setPolicy(boolean on) {
        hasPolicy = on;
        Policy policy = Policy.of(
                SharedRing.NAME, SharedRing.NAME, Policy.Target.EXCHANGES, 0, Map.of(SharedRing.KEY, on), false);
        ring.ask(node -> new Command.SetPolicy(VHOST, policy));
    }
}
