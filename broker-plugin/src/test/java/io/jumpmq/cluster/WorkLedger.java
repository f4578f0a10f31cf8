package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cluster.Job.Fate;
import io.jumpmq.cluster.ReplacedLeaderInvariant.Replaced;
import io.jumpmq.simulation.EventCounts;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Records the fate of each message of a {@link KeyedWorkStory}, and checks the guarantees that clients can observe. */
final class WorkLedger {
    static final String DEAD_LETTERS = "dead";

    /** The pause of a whole queue, with the jobs that were published since it was confirmed. */
    private record QueuePause(long untilMillis, Set<Job> later) {}

    private final EventCounts counts;
    private final LongSupplier clock;
    private final Consumer<String> trace;
    private final Map<String, Job> jobs = new HashMap<>();
    private final Map<String, Job> markedCopies = new HashMap<>();
    private final Deque<Job> toResend = new ArrayDeque<>();
    private final Arrivals ring = new Arrivals();

    /** By name, the queues that only a shovel feeds. They drop nothing. */
    private final Map<String, Arrivals> outlets = new LinkedHashMap<>();

    /** By exchange, where the jobs that are published to it must arrive. */
    private final Map<String, List<Arrivals>> destinations = new HashMap<>();

    /** By the name of a shovel and its exchange, how often a worker has reported its start or a problem. */
    private final Map<String, Integer> workers = new HashMap<>();

    /** By queue with deduplication, the jobs that it has delivered without the redelivered flag. */
    private final Map<String, UnflaggedDeliveries> deduplicated = new HashMap<>();

    /** By queue and key, the jobs that were published while that key was paused there. */
    private final Map<List<String>, Set<Job>> paused = new HashMap<>();

    private final Map<String, QueuePause> pausedQueues = new HashMap<>();

    private final Map<String, Boolean> qualifyingKeys = new HashMap<>();
    private final Map<String, WaitingJobs> waiting = new HashMap<>();
    private Consumer<Job> watcher = job -> {};

    /** Whether a leader may have been lost, and with it messages that it delivered before they were confirmed. */
    private boolean mayLoseUnconfirmed;

    /**
     * The jobs below this number may have been moved to another queue when their queue was retired. Moved messages,
     * like shovelled ones, bypass deduplication.
     */
    private int retiredBelow;

    /**
     * The jobs below this number may be processed again, because a consumer has left with acknowledgements in flight.
     */
    private int interruptedBelow;

    WorkLedger(EventCounts counts, LongSupplier clock, Consumer<String> trace) {
        this.clock = clock;
        this.counts = counts;
        this.trace = trace;
        destinations.put(RingClient.RING, List.of(ring));
    }

    /** Records that a shovel takes an exchange's jobs to each of these queues, or to the ring if there are none. */
    void shovels(String exchange, List<String> queues) {
        queues.forEach(queue -> outlets.put(queue, new Arrivals()));
        destinations.put(
                exchange,
                queues.isEmpty()
                        ? List.of(ring)
                        : queues.stream().map(outlets::get).toList());
    }

    Job create(String exchange, String key, Fate fate) {
        return add(new Job(jobs.size(), exchange, key, fate));
    }

    /** The copy with which a consumer retries a job by publishing it to the ring again. */
    Job copyOf(Job original) {
        return add(original.copy(jobs.size()));
    }

    /** As {@link #copyOf(Job)}, with the delivery's mark. A redelivery has the same mark, and so yields the same copy. */
    Job copyOf(Job original, String mark) {
        Job copy = markedCopies.computeIfAbsent(mark, unknown -> copyOf(original));
        copy.copyMark = mark;
        return copy;
    }

    /** The number of the next job. */
    int created() {
        return jobs.size();
    }

    private Job add(Job job) {
        jobs.put(job.name, job);
        job.earlierWorkers = workers.getOrDefault(job.exchange, 0);
        destinations.get(job.exchange).forEach(destination -> destination.expect(job));
        return job;
    }

    /** Records a newly declared queue, which remembers none of the message ids of an earlier queue with that name. */
    void declared(WorkQueue declared) {
        String queue = declared.name();
        qualifyingKeys.put(queue, declared.arguments().containsKey("x-tenant-header"));
        paused.keySet().removeIf(place -> place.get(0).equals(queue));
        pausedQueues.remove(queue);
        waiting.remove(queue);
        deduplicated.remove(queue);
        if (declared.deduplicates()) {
            deduplicated.put(queue, new UnflaggedDeliveries());
        }
    }

    WaitingJobs waiting(String queue) {
        return waiting.computeIfAbsent(queue, name -> new WaitingJobs());
    }

    /** Records that a confirmed job is in a queue of the ring, unless it has left already or may be there twice. */
    void enqueued(String queue, Job job) {
        if (job.publishes == 1 && !job.isCopy() && !job.isMoved && !ring.hasLeft(job)) {
            waiting(queue).add(job, clock.getAsLong());
        }
    }

    /** Records a request to deliver a job's key later. */
    void delaying(String queue, Job job, boolean isBackOff, long millis) {
        waiting(queue).delaying(job, isBackOff, millis, clock.getAsLong());
    }

    /** Records that a postponement is confirmed, so that the job waits like any other once its time has come. */
    void postponed(String queue, Job job) {
        waiting(queue).returned(job, clock.getAsLong());
    }

    private void left(Job job) {
        waiting.values().forEach(queue -> queue.left(job, clock.getAsLong()));
    }

    /** Whether a queue knows its keys as {@code TENANT/KEY}. */
    boolean qualifiesKeys(String queue) {
        return qualifyingKeys.getOrDefault(queue, false);
    }

    /** Lets an incident check each job that the standard queue delivers. */
    void watch(Consumer<Job> check) {
        watcher = check;
    }

    /** Records that an operator has dropped a job. */
    void purged(Job job) {
        left(job);
        ring.died(job);
    }

    void retiring() {
        retiredBelow = jobs.size();
    }

    void leaderMayBeLost() {
        mayLoseUnconfirmed = true;
    }

    void workerStarted(String shovel) {
        workers.merge(shovel, 1, Integer::sum);
    }

    void consumerLeft(String queue) {
        if (outlets.containsKey(queue)) {
            interruptedBelow = jobs.size();
        }
    }

    void published(Job job, int publisher) {
        job.publisher = publisher;
        if (++job.publishes == 1) {
            paused.forEach((place, later) -> later.add(job));
            pausedQueues.values().forEach(pause -> pause.later.add(job));
        }
    }

    int publishesOf(String tenant) {
        return jobs.values().stream()
                .filter(job -> job.tenant().equals(tenant))
                .mapToInt(job -> job.publishes)
                .sum();
    }

    void confirmed(Job job) {
        counts.add("confirms");
        job.isConfirmed = true;
    }

    /** Schedules the resend of a job that was nacked or whose connection has ended. A copy without a mark is not resent. */
    void unanswered(Job job) {
        if (!job.isCopy() || job.copyMark != null) {
            toResend.add(job);
        }
    }

    /** Gives up the scheduled resends of some jobs. */
    void cancelResends(Predicate<Job> which) {
        toResend.removeIf(which);
    }

    /** Removes and returns the next job to resend; null if there is none. */
    Job nextResend() {
        return toResend.poll();
    }

    void moved(String body) {
        counts.add("moved messages");
        Job job = jobs.get(body.stripTrailing());
        job.isMoved = true;
        left(job);
    }

    void paused(String queue, String key) {
        paused.putIfAbsent(List.of(queue, key), new HashSet<>());
    }

    void keysMayChange(String queue) {
        paused.keySet().removeIf(place -> place.get(0).equals(queue));
    }

    void resuming(String key) {
        paused.keySet().removeIf(place -> place.get(1).equals(key));
    }

    void queuePaused(String queue, long untilMillis) {
        pausedQueues.put(queue, new QueuePause(untilMillis, new HashSet<>()));
    }

    void queueMayResume(String queue) {
        pausedQueues.remove(queue);
    }

    boolean isPaused(String queue) {
        return pausedQueues.containsKey(queue) && clock.getAsLong() < pausedQueues.get(queue).untilMillis;
    }

    /** @param leader null unless a replaced leader may have sent it */
    Job delivered(
            String queue,
            int consumer,
            SimulatedClient.Content content,
            boolean redelivered,
            @Nullable Replaced leader) {
        Job job = jobs.get(content.body().stripTrailing());
        assertThat(job).as("the job in %s, which %s delivers", content, queue).isNotNull();
        trace.accept(queue + (redelivered ? " redelivers " : " delivers ") + job + " to client " + consumer);
        left(job);
        if (queue.equals(DEAD_LETTERS)) {
            died(job, content.properties().headers());
            return job;
        } else if (queue.equals(WorkQueue.STANDARD)) {
            watcher.accept(job);
        }
        assertThat(paused.getOrDefault(List.of(queue, job.key), Set.of()).contains(job))
                .as("%s delivers %s, whose key is paused", queue, job)
                .isFalse();
        assertThat(isPaused(queue) && pausedQueues.get(queue).later.contains(job))
                .as("the paused queue %s delivers %s", queue, job)
                .isFalse();
        waiting(queue).delivered(job, clock.getAsLong());
        boolean isFirst = arrivalsAt(queue).delivered(consumer, job);
        if (!redelivered && !job.isMoved && (job.isConfirmed || !mayLoseUnconfirmed)) {
            checkNoDuplicate(queue, job, isFirst, leader);
        }
        return job;
    }

    private Arrivals arrivalsAt(String queue) {
        return outlets.getOrDefault(queue, ring);
    }

    /** Checks a delivery without the redelivered flag. */
    private void checkNoDuplicate(String queue, Job job, boolean isFirst, @Nullable Replaced leader) {
        assertThat(arrivalsAt(queue).unflagged.add(job, leader, clock.getAsLong()))
                .as("deliveries of %s without the redelivered flag, the last by %s", job, queue)
                .isLessThanOrEqualTo(job.publishes);
        // A replaced leader or shovel worker would send such a copy, behind the flagged one of its successor.
        assertThat(isFirst || job.publishes > 1)
                .as("%s flags %s, which it has delivered to that consumer before", queue, job)
                .isTrue();
        UnflaggedDeliveries earlier = deduplicated.get(queue);
        assertThat(earlier == null
                        || earlier.add(job, leader, clock.getAsLong()) == 1
                        || job.number < retiredBelow
                        || job.isShovelled())
                .as("%s has discarded the resent %s", queue, job)
                .isTrue();
    }

    /**
     * How often a shovel may bring a job to one queue without a failure. A worker that stops while only some queues of
     * a fanout have accepted a message requeues it, and the next worker sends it to all of them.
     */
    private int maxCopies(Job job) {
        boolean isFanout = destinations.get(job.exchange).size() > 1;
        return job.publishes * (1 + (isFanout ? workers.getOrDefault(job.exchange, 0) - job.earlierWorkers : 0));
    }

    private void died(Job job, FieldTable headers) {
        String reason = headers.text("x-last-death-reason");
        counts.add("dead letters: " + reason);
        ring.died(job);
        // Another queue may relay too few keys into an outage to recognize it.
        boolean isExcused = job.hasMetOutage
                && (job.mayFailAlone || !WorkQueue.STANDARD.equals(headers.text("x-last-death-queue")));
        if (reason.equals("delivery_limit") && !isExcused) {
            assertThat(job.fate).as("%s has reached the delivery limit", job).isNotIn(Fate.HEALTHY, Fate.FLAKY);
        }
    }

    void processed(String queue, Job job) {
        left(job);
        int times = arrivalsAt(queue).processed(job);
        if (outlets.containsKey(queue) && !mayLoseUnconfirmed && job.number >= interruptedBelow) {
            counts.add("shovelled messages checked for repeats");
            assertThat(times)
                    .as("arrivals of %s in %s without a failure", job, queue)
                    .isLessThanOrEqualTo(maxCopies(job));
        }
    }

    boolean isDead(Job job) {
        return ring.isDead(job);
    }

    boolean isProcessedOnRing(Job job) {
        return ring.isProcessed(job);
    }

    /** The confirmed jobs that the ring's consumers have not processed, and that have not arrived as dead letters. */
    List<Job> missingOnRing() {
        return ring.missing();
    }

    /** The confirmed jobs that the consumers of one of these queues behind a shovel have not processed. */
    List<Job> missingIn(List<String> queues) {
        return queues.stream()
                .flatMap(queue -> outlets.get(queue).missing().stream())
                .toList();
    }

    void checkOrderOnRing() {
        ring.checkOrder()
                .forEach(job ->
                        counts.add(job.isShovelled() ? "pairs in order from a shovel to the ring" : "pairs in order"));
    }

    void checkOrderBehindShovels() {
        String event = "shovelled pairs in order " + (mayLoseUnconfirmed ? "after failures" : "without failures");
        outlets.values().forEach(outlet -> counts.add(event, outlet.checkOrder().size()));
    }
}
