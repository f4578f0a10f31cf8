package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The jobs that must arrive at one destination of a {@link KeyedWorkStory}, and what its consumers have seen of them. A
 * destination is the whole ring, or one queue behind a shovel.
 */
final class Arrivals {
    private static final class Arrival {
        final Set<Integer> consumers = new HashSet<>();
        int processings;
        int processedAt = -1;
        boolean isDead;
    }

    final UnflaggedDeliveries unflagged = new UnflaggedDeliveries();

    private final List<Job> expected = new ArrayList<>();
    private final Map<Job, Arrival> arrivals = new HashMap<>();
    private int processed;

    void expect(Job job) {
        expected.add(job);
        arrivals.put(job, new Arrival());
    }

    private Arrival of(Job job) {
        assertThat(arrivals.containsKey(job))
                .as("%s is meant for this destination", job)
                .isTrue();
        return arrivals.get(job);
    }

    /** Records a delivery, and returns whether it is that consumer's first of the job. */
    boolean delivered(int consumer, Job job) {
        return of(job).consumers.add(consumer);
    }

    /** Records that a consumer has processed a job, and returns how often that has happened. */
    int processed(Job job) {
        Arrival arrival = of(job);
        if (arrival.processedAt < 0) {
            arrival.processedAt = processed++;
        }
        return ++arrival.processings;
    }

    void died(Job job) {
        of(job).isDead = true;
    }

    /** Whether it has been delivered or dead-lettered. */
    boolean hasLeft(Job job) {
        return !of(job).consumers.isEmpty() || isDead(job);
    }

    boolean isDead(Job job) {
        return of(job).isDead;
    }

    boolean isProcessed(Job job) {
        return of(job).processedAt >= 0;
    }

    /** The confirmed jobs that no consumer has processed, and that have not arrived as dead letters. */
    List<Job> missing() {
        return expected.stream()
                .filter(job -> job.isConfirmed && arrivals.get(job).processedAt < 0 && !arrivals.get(job).isDead)
                .toList();
    }

    /**
     * Checks that the jobs of one publisher, exchange and key were first processed in the order of publishing, unless
     * they were resent or moved. A job that was also dead-lettered is skipped: its first copy has expired, and a
     * consumer has processed a repeat.
     *
     * @return each job that was compared with its predecessor
     */
    List<Job> checkOrder() {
        Map<List<Object>, Job> latest = new HashMap<>();
        List<Job> compared = new ArrayList<>();
        for (Job job : expected) {
            if (job.isConfirmed && isProcessed(job) && job.publishes == 1 && !job.isMoved && !of(job).isDead) {
                Job before = latest.put(List.of(job.publisher, job.exchange, job.key), job);
                if (before != null) {
                    compared.add(job);
                    assertThat(of(job).processedAt)
                            .as("%s has overtaken %s", job, before)
                            .isGreaterThan(of(before).processedAt);
                }
            }
        }
        return compared;
    }
}
