package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.EventCounts;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Records the fate of each message of a {@link KeyedWorkStory}, and checks the guarantees that clients can observe. */
final class WorkLedger {
    static final String DEAD_LETTERS = "dead";

    /** What happens when a consumer processes a message. */
    enum Fate {
        HEALTHY,
        /** The first attempt fails. */
        FLAKY,
        /** Every attempt fails. */
        POISON,
        /** Every attempt kills the consumer. */
        FATAL
    }

    /** One message. When a consumer publishes it again to retry it, that copy is another job with the same id. */
    static final class Job {
        final String name;
        final String key;
        final String id;
        final Fate fate;
        int failures;

        private final Set<String> freshFrom = new HashSet<>();
        private int number;
        private int channel;
        private int publishes;
        private int freshDeliveries;
        private int processedAt = -1;
        private boolean isConfirmed;
        private boolean isDead;
        private boolean isMoved;

        private Job(String name, String key, String id, Fate fate) {
            this.name = name;
            this.key = key;
            this.id = id;
            this.fate = fate;
        }

        @Override
        public String toString() {
            return name + " (" + fate + ")";
        }
    }

    private final EventCounts counts;
    private final Consumer<String> trace;
    private final Map<String, Job> jobs = new LinkedHashMap<>();
    private final Deque<Job> toResend = new ArrayDeque<>();
    private final Set<String> deduplicating = new HashSet<>();

    /** By queue and key, the jobs that were published while that key was paused there. */
    private final Map<List<String>, Set<Job>> paused = new HashMap<>();

    /** Whether a leader may have been lost, and with it messages that it delivered before they were confirmed. */
    private boolean mayLoseUnconfirmed;

    private int processed;

    /**
     * The jobs below this number may have been moved to another queue when their queue was retired. Moved messages
     * bypass deduplication.
     */
    private int retiredBelow;

    WorkLedger(EventCounts counts, Consumer<String> trace) {
        this.counts = counts;
        this.trace = trace;
    }

    Job create(String key, Fate fate) {
        String name = key + " " + jobs.size();
        return add(new Job(name, key, name, fate));
    }

    /** The copy with which a consumer retries a job by publishing it again. */
    Job copyOf(Job original) {
        return add(new Job(original.key + " " + jobs.size(), original.key, original.id, Fate.HEALTHY));
    }

    private Job add(Job job) {
        job.number = jobs.size();
        jobs.put(job.name, job);
        return job;
    }

    /** Records a newly declared queue, which remembers none of the message ids of an earlier queue with that name. */
    void declared(String queue, boolean deduplicates) {
        jobs.values().forEach(job -> job.freshFrom.remove(queue));
        paused.keySet().removeIf(place -> place.get(0).equals(queue));
        deduplicating.remove(queue);
        if (deduplicates) {
            deduplicating.add(queue);
        }
    }

    void retiring() {
        retiredBelow = jobs.size();
    }

    void leaderMayBeLost() {
        mayLoseUnconfirmed = true;
    }

    void published(Job job, int channel) {
        job.channel = channel;
        if (++job.publishes == 1) {
            paused.forEach((place, later) -> later.add(job));
        }
    }

    void confirmed(Job job) {
        counts.add("confirms");
        job.isConfirmed = true;
    }

    /** Schedules the resend of a job that was nacked or whose connection has ended. A consumer's copy is not resent. */
    void unanswered(Job job) {
        if (job.id.equals(job.name)) {
            toResend.add(job);
        }
    }

    /** Removes and returns the next job to resend; null if there is none. */
    Job nextResend() {
        return toResend.poll();
    }

    /**
     * Records that an operator has fetched a message in order to move it. It may therefore arrive out of order or
     * twice.
     */
    void moved(String name) {
        counts.add("moved messages");
        jobs.get(name).isMoved = true;
    }

    void paused(String queue, String key) {
        paused.putIfAbsent(List.of(queue, key), new HashSet<>());
    }

    void resuming(String key) {
        paused.keySet().removeIf(place -> place.get(1).equals(key));
    }

    Job delivered(String queue, SimulatedClient.Content content, boolean redelivered) {
        Job job = jobs.get(content.body());
        trace.accept(queue + (redelivered ? " redelivers " : " delivers ") + job);
        if (queue.equals(DEAD_LETTERS)) {
            died(job, content.properties().headers());
            return job;
        }
        assertThat(paused.getOrDefault(List.of(queue, job.key), Set.of()).contains(job))
                .as("%s delivers %s, whose key is paused", queue, job)
                .isFalse();
        if (!redelivered && !job.isMoved && (job.isConfirmed || !mayLoseUnconfirmed)) {
            checkNoDuplicate(queue, job);
        }
        return job;
    }

    private void checkNoDuplicate(String queue, Job job) {
        assertThat(++job.freshDeliveries)
                .as("deliveries of %s without the redelivered flag", job)
                .isLessThanOrEqualTo(job.publishes);
        assertThat(job.freshFrom.add(queue) || !deduplicating.contains(queue) || job.number < retiredBelow)
                .as("%s has discarded the resent %s", queue, job)
                .isTrue();
    }

    private void died(Job job, FieldTable headers) {
        String reason = headers.text("x-last-death-reason");
        counts.add("dead letters: " + reason);
        job.isDead = true;
        if (reason.equals("delivery_limit")) {
            assertThat(job.fate).as("%s has reached the delivery limit", job).isIn(Fate.POISON, Fate.FATAL);
        }
    }

    void processed(Job job) {
        if (job.processedAt < 0) {
            job.processedAt = processed++;
        }
    }

    /** The confirmed jobs that no consumer has processed, and that have not arrived as dead letters. */
    List<Job> missing() {
        return jobs.values().stream()
                .filter(job -> job.isConfirmed && job.processedAt < 0 && !job.isDead)
                .toList();
    }

    boolean isProcessed(Job job) {
        return job.processedAt >= 0;
    }

    /**
     * Checks that the jobs of one channel and key were processed in the order of publishing, unless they were resent or
     * moved.
     */
    void checkOrder() {
        Map<List<Object>, List<Job>> sequences = new HashMap<>();
        jobs.values().stream()
                .filter(job -> job.isConfirmed && job.processedAt >= 0 && job.publishes == 1 && !job.isMoved)
                .forEach(job -> sequences
                        .computeIfAbsent(List.of(job.channel, job.key), unused -> new ArrayList<>())
                        .add(job));
        for (List<Job> sequence : sequences.values()) {
            for (int i = 1; i < sequence.size(); i++) {
                counts.add("pairs in order");
                assertThat(sequence.get(i).processedAt)
                        .as("%s has overtaken %s", sequence.get(i), sequence.get(i - 1))
                        .isGreaterThan(sequence.get(i - 1).processedAt);
            }
        }
    }
}
