package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.cluster.WorkQueue.STANDARD;

import io.jumpmq.cluster.Job.Fate;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The incidents of a {@link KeyedWorkStory}. Each strikes the {@linkplain WorkQueue#STANDARD standard queue} while that
 * has messages of many keys. Meanwhile its leader may crash or move, the ring may change, and a queue may retire. The
 * queue must get through each incident by itself, and the {@link WorkLedger} checks what that costs healthy messages.
 */
final class WorkIncidents {
    enum Kind {
        OUTAGE,
        HANG,
        CRASH_LOOP,
        PAUSE
    }

    private static final int TIMEOUT_MILLIS = 3_000;
    private static final int LONG_TIMEOUT_MILLIS = 1_800_000;
    private static final int PAUSE_MILLIS = 15_000;

    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkLedger jobs;
    private final WorkClients clients;
    private final QueueOperator queues;
    private final StandardQueue standard;

    WorkIncidents(WorkContext context, WorkClients clients, QueueOperator queues, StandardQueue standard) {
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
            case OUTAGE -> outage(node);
            case HANG -> hang(node);
            case CRASH_LOOP -> misbehave(node, Fate.CRASH_LOOP);
            case PAUSE -> pause(node);
        }
        standard.end();
    }

    /** The service behind the queue's consumers fails. No message may reach the delivery limit because of that. */
    private void outage(ClusteredNode node) throws IOException {
        clients.setServiceDownFor(job -> true);
        List<Job> healthy = standard.publishToEachKey(node);
        long end = cluster.nowMillis() + StandardQueue.OUTAGE_MILLIS;
        clients.run(dice.below(200));
        standard.disturb(Kind.OUTAGE);
        // A retirement takes the failing keys away, and a queue with few keys cannot recognise an outage.
        standard.await("the outage ends", () -> cluster.nowMillis() >= end);
        clients.setServiceDownFor(job -> false);
        standard.awaitProcessed(healthy, "outages without a loss");
    }

    private void hang(ClusteredNode node) throws IOException {
        standard.setPolicy(node, Map.of("consumer-timeout", TIMEOUT_MILLIS));
        misbehave(node, Fate.HANGING);
        standard.setPolicy(standard.recover(), Map.of("consumer-timeout", LONG_TIMEOUT_MILLIS));
    }

    /** One message has this fate at every attempt. The queue must dead-letter it, and deliver all others. */
    private void misbehave(ClusteredNode node, Fate fate) throws IOException {
        clients.setAffectedBy(fate);
        Job culprit = clients.publish(node, RING, dice.pick(StandardQueue.KEYS), fate);
        List<Job> healthy = standard.publishToEachKey(node);
        clients.run(dice.below(200));
        standard.disturb(fate == Fate.HANGING ? Kind.HANG : Kind.CRASH_LOOP);
        standard.await(culprit + " is dead-lettered", () -> jobs.isDead(culprit));
        standard.awaitProcessed(healthy, "dead letters that end " + fate);
        clients.setAffectedBy(Fate.HEALTHY);
    }

    /** An operator pauses the queue, perhaps for a limited time. It must stay paused under its next leader. */
    private void pause(ClusteredNode node) throws IOException {
        boolean endsByItself = dice.oneIn(2);
        queues.pauseQueue(STANDARD, endsByItself ? PAUSE_MILLIS : Long.MAX_VALUE);
        clients.await("the pause is confirmed", () -> jobs.isPaused(STANDARD));
        List<Job> healthy = standard.publishToEachKey(node);
        standard.replaceLeader(Kind.PAUSE);
        clients.run(100);
        counts.add("paused queues with a new leader", jobs.isPaused(STANDARD) ? 1 : 0);
        if (endsByItself) {
            clients.await("the pause ends by itself", () -> standard.areProcessed(healthy));
        }
        standard.awaitProcessed(healthy, "pauses without a loss");
    }
}
