package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ElasticModel.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.SimulatedWorker.Job;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.ring.Assignment;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks the deliveries of an {@link OvertakingStory}: each key stays in order with one delivery at a time, and at most
 * {@link OvertakingScenario#bound} deliveries pass a message that is being watched. These deliveries do not count:
 *
 * <ul>
 * <li>those of other tenants, if the message's tenant has a limit of its own;
 * <li>those at a time when the only worker that may take the message is full and processes nothing but long jobs;
 * <li>those at a time when more keys are parked than the queue can pass;
 * <li>those during the time that trials may take, for a suspect, and that moving a bucket may take, under a limit.
 * </ul>
 *
 * <p>Under a limit, a key whose bucket cannot move to another member may wait longer, if the verdict names its member.
 */
final class OvertakingModel {
    /** The time limits of a search among suspects and of two preparations for a trial. */
    private static final long TRIALS_MILLIS = 15_000;

    private static final long MOVE_MILLIS = 3_000;

    /** The verdict must name the member of a key that has waited this long. */
    private static final long VERDICT_MILLIS = 10_000;

    /** No message waits this long, even if the queue delivers nothing that counts. */
    private static final long LONGEST_WAIT_MILLIS = 300_000;

    /** Why a message must not wait for the backlog. */
    enum Promise {
        RETRY("due retry"),
        SUSPECT("suspect"),
        QUIET_TENANT("key of a quiet tenant"),
        QUIET_KEY("quiet key of a flooding tenant"),
        NEIGHBOUR("quiet key in a hot key's bucket");

        final String text;

        Promise(String text) {
            this.text = text;
        }
    }

    private static final class Wait {
        final Promise promise;
        final long sinceMillis;
        int passedBy;
        boolean isReported;

        Wait(Promise promise, long sinceMillis) {
            this.promise = promise;
            this.sinceMillis = sinceMillis;
        }
    }

    private final OvertakingScenario scenario;
    private final List<SimulatedWorker> workers;
    private final EventCounts counts;

    /** Each key's messages that are not yet acknowledged, the oldest first. */
    private final Map<String, ArrayDeque<Job>> byKey = new HashMap<>();

    private final Map<Job, Wait> waits = new LinkedHashMap<>();

    /** The most messages that were watched at once since there last were none. */
    private int rivals;

    private Assignment assignment = Assignment.empty(OvertakingScenario.BUCKETS);

    OvertakingModel(OvertakingScenario scenario, List<SimulatedWorker> workers, EventCounts counts) {
        this.scenario = scenario;
        this.workers = workers;
        this.counts = counts;
    }

    void published(Job job) {
        byKey.computeIfAbsent(job.key, key -> new ArrayDeque<>(1)).add(job);
    }

    void acknowledged(Job job) {
        byKey.get(job.key).remove();
        if (byKey.get(job.key).isEmpty()) {
            byKey.remove(job.key);
        }
    }

    /** Forgets the departures, as a new leader does. */
    void restarted() {
        byKey.values().forEach(jobs -> jobs.element().departures = 0);
    }

    /** Watches a ready message, which the queue may deliver from this time on. */
    void watch(Job job, Promise promise, long sinceMillis) {
        rivals = waits.isEmpty() ? 1 : Math.max(rivals, waits.size() + 1);
        waits.put(job, new Wait(promise, sinceMillis));
        counts.add(promise.text);
    }

    boolean isWatching() {
        return !waits.isEmpty();
    }

    /** Checks a delivery before the worker receives it, and returns its message. */
    Job delivered(Delivery delivery, SimulatedWorker worker, boolean isBeyondParkedKeys, long nowMillis) {
        String key = new String(delivery.message().routingKey(), UTF_8);
        Job job = byKey.get(key).element();
        require(job.toString().equals(RecordingChannel.body(delivery)), "a later message has passed", job);
        require(workers.stream().noneMatch(any -> any.holds(job)), "a second delivery of a key", key);
        SimulatedWorker holder = holderOf(job);
        require(holder == null || holder == worker, "a second holder of a bucket", key);
        waits.remove(job);
        if (!isBeyondParkedKeys) {
            waits.entrySet().removeIf(entry -> pass(entry.getKey(), entry.getValue(), job, nowMillis));
        }
        return job;
    }

    /** Counts a delivery that passes a watched message. Returns true if the message may now wait without a bound. */
    private boolean pass(Job job, Wait wait, Job delivered, long nowMillis) {
        boolean isLimited = scenario.isLimited(job.tenant) && scenario.workers() > 1;
        long exemptMillis = (wait.promise == Promise.SUSPECT ? TRIALS_MILLIS : 0) + (isLimited ? MOVE_MILLIS : 0);
        SimulatedWorker worker = workerFor(job);
        if (nowMillis < wait.sinceMillis + exemptMillis
                || (scenario.hasOwnLimit(job.tenant) && !job.tenant.equals(delivered.tenant))
                || (worker != null && worker.isStuckInLongJobs())) {
            return false;
        }
        // A neighbour gets every other turn of its bucket.
        int bound = (wait.promise == Promise.NEIGHBOUR ? 2 : 1) * scenario.bound(job.tenant, rivals);
        if (++wait.passedBy <= bound) {
            return false;
        } else if (!isLimited || mayMove(job)) {
            throw new AssertionError(
                    "more than " + bound + " deliveries have passed a " + wait.promise.text + ": " + job);
        }
        require(
                wait.isReported || nowMillis < wait.sinceMillis + exemptMillis + VERDICT_MILLIS,
                "no verdict names the member of a " + wait.promise.text + " that " + wait.passedBy
                        + " deliveries have passed",
                job);
        counts.add("waits that a verdict reports", wait.isReported ? 1 : 0);
        return wait.isReported;
    }

    private boolean mayMove(Job job) {
        return (scenario.balance() == Balance.AUTO || scenario.balance() == Balance.FREE) && holderOf(job) == null;
    }

    private SimulatedWorker holderOf(Job job) {
        return workers.stream()
                .filter(worker -> worker.holdsBucket(job.bucket))
                .findAny()
                .orElse(null);
    }

    /** The worker that a message waits for; null if any may take it. */
    private SimulatedWorker workerFor(Job job) {
        SimulatedWorker holder = holderOf(job);
        return holder != null || scenario.balance() == Balance.FREE ? holder : worker(assignment.ownerOf(job.bucket));
    }

    private SimulatedWorker worker(String id) {
        return workers.stream().filter(worker -> worker.id.equals(id)).findAny().orElse(null);
    }

    /** Reads the owners of the buckets and the verdict. */
    void reviewed(ElasticSnapshot snapshot, long nowMillis) {
        assignment = snapshot.assignment();
        SimulatedWorker named = worker(snapshot.figures().verdict().member());
        waits.forEach((job, wait) -> {
            require(nowMillis < wait.sinceMillis + LONGEST_WAIT_MILLIS, "a " + wait.promise.text + " stays", job);
            // A verdict names only one member, so it may be another one whose keys also miss their turns.
            wait.isReported |= named != null && (named == workerFor(job) || missesTurns(named, nowMillis));
        });
    }

    private boolean missesTurns(SimulatedWorker worker, long nowMillis) {
        return byKey.values().stream()
                .map(ArrayDeque::element)
                .anyMatch(job -> scenario.isLimited(job.tenant)
                        && worker.hasHadNothingOf(job.tenant, nowMillis - MOVE_MILLIS)
                        && workerFor(job) == worker);
    }
}
