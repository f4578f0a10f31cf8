package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.simulation.EventCounts;
import io.jumpmq.simulation.SimulatedNode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The workers' requests of a {@link KeyedWorkStory}. A consumer of the {@link StandardQueue} makes one for a job, and the
 * queue's leader may then crash or move. A confirmed request must hold, and the other keys must be served meanwhile.
 */
final class RequestIncidents {
    private static final int LONG_MILLIS = 20_000;
    private static final int TIMEOUT_MILLIS = 3_000;

    /** Far more than the story waits for any message. */
    private static final long CLOCK_ERROR_MILLIS = 3_600_000;

    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkLedger jobs;
    private final WorkClients clients;
    private final StandardQueue standard;

    // The consumer that has made the current request, its job and tag, and the time of the request once that is
    // confirmed.
    private @Nullable WorkClient worker;
    private @Nullable Job requested;
    private long tag;
    private long confirmedMillis;

    RequestIncidents(WorkContext context, WorkClients clients, StandardQueue standard) {
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.jobs = context.jobs();
        this.clients = clients;
        this.standard = standard;
    }

    void strike(Verb verb) throws IOException {
        ClusteredNode node = standard.begin(verb);
        if (verb == Verb.EXTEND) {
            standard.setPolicy(node, Map.of("consumer-timeout", TIMEOUT_MILLIS));
        }
        worker = null;
        confirmedMillis = -1;
        String key = "r-" + jobs.created();
        clients.requestWith((consumer, job) -> job.key.equals(key) && request(verb, consumer, job));
        List<Job> own = standard.publish(node, List.of(key, key));
        clients.await(
                "the request is confirmed",
                () -> confirmedMillis >= 0
                        || standard.areProcessed(own)
                        || (worker != null && !worker.awaitsRequest()));
        if (confirmedMillis >= 0) {
            hold(verb, node);
        }
        if (verb == Verb.EXTEND && worker != null) {
            jobs.watch(job -> {});
            if (worker.finishLongJob(tag)) {
                counts.add("long jobs");
            }
        }
        clients.requestWith((consumer, job) -> false);
        jobs.watch(job -> {});
        standard.awaitProcessed(own, verb + " without a loss");
        if (verb == Verb.EXTEND) {
            standard.setPolicy(standard.recover(), Map.of("consumer-timeout", WorkIncidents.LONG_TIMEOUT_MILLIS));
        }
        standard.end();
    }

    private boolean request(Verb verb, WorkClient consumer, Job job) {
        if (worker != null) {
            return false;
        }
        worker = consumer;
        requested = job;
        long now = cluster.nowMillis();
        LongSupplier clockErrors = nodes.watchClockErrors();
        Runnable confirmed = () -> {
            confirmedMillis = now;
            jobs.watch(delivered -> check(verb, delivered, clockErrors.getAsLong()));
        };
        if (verb == Verb.EXTEND) {
            tag = consumer.beginLongJob(3 * LONG_MILLIS, confirmed);
        } else {
            consumer.handBack(verb, LONG_MILLIS, confirmed);
        }
        return true;
    }

    /**
     * The queue's maximum retry delay limits a back-off. An extended job returns only if its consumer's node fails. A new leader
     * whose clock is ahead ends a postponement early by as much.
     */
    private void check(Verb verb, Job delivered, long clockErrorMillis) {
        if (delivered.key.equals(Objects.requireNonNull(requested).key)
                && (verb != Verb.EXTEND || Objects.requireNonNull(worker).isOpen())) {
            assertThat(cluster.nowMillis() - confirmedMillis)
                    .as("the time from %s of %s to the delivery of %s", verb, requested, delivered)
                    .isGreaterThanOrEqualTo(
                            switch (verb) {
                                case BACK_OFF -> WorkQueue.STANDARD_DELAY_MILLIS;
                                case POSTPONE -> LONG_MILLIS - clockErrorMillis;
                                case EXTEND -> LONG_MILLIS;
                            });
        }
    }

    private void hold(Verb verb, ClusteredNode node) throws IOException {
        // The later waits let an operator resume the queue, which ends a back-off.
        clients.await(
                "a back-off has passed",
                () -> cluster.nowMillis() >= confirmedMillis + WorkQueue.STANDARD_DELAY_MILLIS);
        standard.awaitProcessed(standard.publishToEachKey(node), "keys served beside " + verb);
        if (verb == Verb.POSTPONE) {
            replaceLeaderByOneWithAWrongClock(node);
        } else {
            standard.replaceLeader(verb);
        }
        if (verb != Verb.BACK_OFF) {
            standard.await(verb + " has lasted", () -> cluster.nowMillis() >= confirmedMillis + LONG_MILLIS);
        }
    }

    /** The new leader reads the postponement by a clock that is behind, which is then corrected. */
    private void replaceLeaderByOneWithAWrongClock(ClusteredNode node) throws IOException {
        ClusteredNode leader = standard.leaderAccordingTo(node);
        List<SimulatedNode> others = nodes.serving()
                .filter(other -> other != leader)
                .map(ClusteredNode::broker)
                .toList();
        others.forEach(other -> other.setSystemClock(-CLOCK_ERROR_MILLIS));
        standard.replaceLeader(Verb.POSTPONE);
        clients.idle(10);
        others.forEach(other -> other.setSystemClock(CLOCK_ERROR_MILLIS));
    }
}
