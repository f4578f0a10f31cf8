package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.cluster.WorkQueue.STANDARD;

import io.jumpmq.cluster.Job.Fate;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The incidents of a {@link KeyedWorkStory}. Each strikes the {@linkplain WorkQueue#STANDARD standard queue} while that
 * has messages of many keys. Meanwhile its leader may crash or move, the ring may change, and a queue may retire. The
 * queue must get through each incident by itself, and the {@link WorkLedger} checks what that costs healthy messages.
 * The list of problems must show an outage, a pause, a long hang and rejected messages.
 */
final class WorkIncidents {
    enum Kind {
        OUTAGE,
        HANG,
        CRASH_LOOP,
        PAUSE,
        BAD_BATCH,
        REJECTS
    }

    private record Misbehaviour(Job culprit, List<Job> healthy) {}

    static final String LIMITED_OUTAGES = "outages under a delivery limit";

    /** An outage lasts twice as long as the retries that this limit allows. */
    private static final int OWN_LIMIT = 12;

    private static final int TIMEOUT_MILLIS = 3_000;
    static final int LONG_TIMEOUT_MILLIS = 1_800_000;
    private static final int PAUSE_MILLIS = 15_000;

    private final WorkPlan plan;
    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkLedger jobs;
    private final WorkClients clients;
    private final QueueOperator queues;
    private final StandardQueue standard;

    WorkIncidents(WorkContext context, WorkClients clients, QueueOperator queues, StandardQueue standard) {
        this.plan = context.plan();
        this.dice = context.dice();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.jobs = context.jobs();
        this.clients = clients;
        this.queues = queues;
        this.standard = standard;
    }

    void strike(Kind kind) throws IOException {
        ClusteredNode node = standard.begin(kind);
        switch (kind) {
            case OUTAGE -> outageUnderLimit(node);
            case HANG -> hang(node);
            case CRASH_LOOP -> awaitDeadLetter(misbehave(node, Fate.CRASH_LOOP, kind));
            case PAUSE -> pause(node);
            case BAD_BATCH -> awaitDeadLetter(misbehave(node, Fate.SPOILS_BATCH, kind));
            case REJECTS -> rejects(node);
        }
        standard.end();
    }

    /** An outage, in half of the runs while a policy gives the queue a delivery limit of its own. */
    private void outageUnderLimit(ClusteredNode node) throws IOException {
        if (dice.oneIn(2)) {
            outage(node, Kind.OUTAGE);
            return;
        }
        counts.add(LIMITED_OUTAGES);
        standard.setPolicy(node, Map.of("delivery-limit", OWN_LIMIT));
        outage(node, Kind.OUTAGE);
        standard.setPolicy(standard.recover(), Map.of("consumer-timeout", LONG_TIMEOUT_MILLIS));
    }

    /** The service behind the queue's consumers fails. No message may reach the delivery limit because of that. */
    private void outage(ClusteredNode node, Kind kind) throws IOException {
        clients.setServiceDownFor(job -> true);
        List<Job> healthy = standard.publishToEachKey(node);
        long end = cluster.nowMillis() + StandardQueue.OUTAGE_MILLIS;
        clients.run(dice.below(200));
        standard.disturb(kind);
        // A retirement takes the failing keys away, and a queue with few keys cannot recognise an outage.
        standard.awaitProblem("outage", null);
        standard.await("the outage ends", () -> cluster.nowMillis() >= end);
        clients.setServiceDownFor(job -> false);
        standard.awaitProcessed(healthy, "outages without a loss");
    }

    /** The consumers reject all messages without requeueing. Once the operator follows the problem's advice, none is lost. */
    private void rejects(ClusteredNode node) throws IOException {
        // The queue compares rejections with the successes since its previous review.
        clients.idle(WorkNodes.REVIEW_MILLIS / ReplicatedCluster.TICK_MILLIS + 1);
        clients.refuse(job -> true);
        standard.publishToEachKey(node);
        standard.awaitProblem("dead_lettering", null);
        clients.refuse(job -> false);
        standard.setPolicy(node, Map.of("on-reject", "retry"));
        clients.idle(25); // Lets the queue's leader apply it.
        clients.setRejectsInOutages(true);
        outage(node, Kind.REJECTS);
        clients.setRejectsInOutages(false);
        standard.setPolicy(standard.recover(), Map.of("on-reject", "dead-letter"));
    }

    /** A message hangs. In some runs, the operator sets a timeout only when a new leader reports that. */
    private void hang(ClusteredNode node) throws IOException {
        if (!plan.hangsLong()) {
            standard.setPolicy(node, Map.of("consumer-timeout", TIMEOUT_MILLIS));
        }
        Misbehaviour hang = misbehave(node, Fate.HANGING, Kind.HANG);
        if (plan.hangsLong()) {
            standard.replaceLeader(Kind.HANG);
            standard.awaitProblem("hanging", null);
            standard.setPolicy(standard.recover(), Map.of("consumer-timeout", TIMEOUT_MILLIS));
        }
        awaitDeadLetter(hang);
        standard.setPolicy(standard.recover(), Map.of("consumer-timeout", LONG_TIMEOUT_MILLIS));
    }

    /** One message has this fate at every attempt. */
    private Misbehaviour misbehave(ClusteredNode node, Fate fate, Kind kind) throws IOException {
        clients.setAffectedBy(fate);
        Job culprit = clients.publish(node, RING, dice.pick(StandardQueue.KEYS), fate);
        List<Job> healthy = standard.publishToEachKey(node);
        clients.run(dice.below(200));
        standard.disturb(kind);
        return new Misbehaviour(culprit, healthy);
    }

    /** The queue must dead-letter the culprit, and deliver all other messages. */
    private void awaitDeadLetter(Misbehaviour incident) {
        standard.await(incident.culprit + " is dead-lettered", () -> jobs.isDead(incident.culprit));
        standard.awaitProcessed(incident.healthy, "dead letters that end " + incident.culprit.fate);
        clients.setAffectedBy(Fate.HEALTHY);
    }

    /** An operator pauses the queue, perhaps for a limited time. It must stay paused under its next leader. */
    private void pause(ClusteredNode node) throws IOException {
        boolean endsByItself = dice.oneIn(2);
        AtomicBoolean mustAsk = new AtomicBoolean(true);
        clients.await("the pause is confirmed", () -> {
            if (queues.isRunning(node, STANDARD) && mustAsk.getAndSet(false)) {
                queues.pauseQueue(STANDARD, endsByItself ? PAUSE_MILLIS : Long.MAX_VALUE, () -> mustAsk.set(true));
            }
            return jobs.isPaused(STANDARD);
        });
        List<Job> healthy = standard.publishToEachKey(node);
        standard.awaitProblem("paused", null);
        standard.replaceLeader(Kind.PAUSE);
        clients.run(100);
        standard.awaitProblem("paused", null, () -> !jobs.isPaused(STANDARD));
        counts.add("paused queues with a new leader", jobs.isPaused(STANDARD) ? 1 : 0);
        if (endsByItself) {
            clients.await("the pause ends by itself", () -> standard.areProcessed(healthy));
        }
        standard.awaitProcessed(healthy, "pauses without a loss");
    }
}
