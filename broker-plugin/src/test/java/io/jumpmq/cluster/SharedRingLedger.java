package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.cluster.SharingWorker.Delivery;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The jobs of a {@link SharedRing}, as its clients know them. */
final class SharedRingLedger {
    /** One job, with the queue to which the ring sent its key when it was published. */
    static final class Entry {
        final Job job;
        final String queue;
        final long publishedMillis;

        @Nullable Delivery lastDelivery;

        private Entry(Job job, String queue, long publishedMillis) {
            this.job = job;
            this.queue = queue;
            this.publishedMillis = publishedMillis;
        }
    }

    private final LongSupplier clock;
    private final Map<String, Entry> entries = new HashMap<>();
    private final Arrivals arrivals = new Arrivals();

    /** The confirmed jobs that no worker has, and that none has processed. */
    private final Set<Entry> waiting = new LinkedHashSet<>();

    SharedRingLedger(LongSupplier clock) {
        this.clock = clock;
    }

    Job publishing(int publisher, String key, String queue) {
        Job job = new Job(entries.size(), SharedRing.NAME, key, Job.Fate.HEALTHY);
        job.publisher = publisher;
        job.publishes = 1;
        entries.put(job.name, new Entry(job, queue, clock.getAsLong()));
        arrivals.expect(job);
        return job;
    }

    Job job(String body) {
        assertThat(entries.containsKey(body)).as("'%s' was published", body).isTrue();
        return entries.get(body).job;
    }

    Entry entryOf(Job job) {
        return entries.get(job.name);
    }

    void confirmed(Job job) {
        job.isConfirmed = true;
        if (entryOf(job).lastDelivery == null) {
            waiting.add(entryOf(job));
        }
    }

    void delivered(Delivery delivery) {
        Entry entry = entryOf(delivery.job());
        entry.lastDelivery = delivery;
        waiting.remove(entry);
    }

    void processed(Job job) {
        arrivals.processed(job);
    }

    /** Whether a job that was published since this time waits in a queue. */
    boolean waitsIn(String queue, long sinceMillis) {
        for (Entry entry : waiting) {
            if (entry.publishedMillis > sinceMillis && entry.queue.equals(queue)) {
                return true;
            }
        }
        return false;
    }

    long waitingIn(String queue) {
        return waiting.stream().filter(entry -> entry.queue.equals(queue)).count();
    }

    List<Job> missing() {
        return arrivals.missing();
    }

    /** Returns the number of pairs that it has compared. */
    int checkOrder() {
        return arrivals.checkOrder().size();
    }
}
