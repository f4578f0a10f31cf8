package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.TICK_MILLIS;
import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static io.jumpmq.cluster.RingClient.RING;
import static io.jumpmq.cluster.WorkNodes.record;
import static io.jumpmq.cluster.WorkQueue.STANDARD;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.cluster.Job.Fate;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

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

    private static final List<String> KEYS =
            IntStream.range(0, 40).mapToObj(i -> "i" + i).toList();

    /** An outage lasts longer than the retries that the default delivery limit allows. */
    private static final int OUTAGE_MILLIS = 24 * WorkQueue.STANDARD_DELAY_MILLIS;

    private static final int TIMEOUT_MILLIS = 3_000;
    private static final int LONG_TIMEOUT_MILLIS = 1_800_000;
    private static final int PAUSE_MILLIS = 15_000;

    private final WorkPlan plan;
    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkLedger jobs;
    private final WorkClients clients;
    private final QueueOperator queues;
    private final RingOperator ring;
    private final WorkFaults faults;

    /** Whether the incident's messages may be anywhere, because the queue retires or a late ring change has arrived. */
    private boolean isDiverted;

    WorkIncidents(
            WorkContext context, WorkClients clients, QueueOperator queues, RingOperator ring, WorkFaults faults) {
        this.plan = context.plan();
        this.dice = context.dice();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.jobs = context.jobs();
        this.clients = clients;
        this.queues = queues;
        this.ring = ring;
        this.faults = faults;
    }

    void strike(Kind kind) throws IOException {
        ClusteredNode node = faults.recover();
        clients.idle(25); // Lets earlier changes of the ring arrive.
        queues.await("every retirement has ended", () -> ring.stayingQueues().equals(RingOperator.QUEUES));
        nodes.insist(node, RingCommands.moveTo(RingOperator.QUEUES, STANDARD));
        queues.await("the ring's waits end, and its queue is not paused", () -> isFlowing(node));
        isDiverted = false;
        cluster.trace("incident: " + kind);
        switch (kind) {
            case OUTAGE -> outage(node);
            case HANG -> hang(node);
            case CRASH_LOOP -> misbehave(node, Fate.CRASH_LOOP);
            case PAUSE -> pause(node);
        }
        ring.changeWeights(faults.recover(), dice.pick(RingOperator.QUEUES));
    }

    private boolean isFlowing(ClusteredNode node) {
        return !nodes.hasRingWaits() && queues.isRunning(node, STANDARD);
    }

    /** The service behind the queue's consumers fails. No message may reach the delivery limit because of that. */
    private void outage(ClusteredNode node) throws IOException {
        clients.setServiceDown(true);
        List<Job> healthy = publishToEachKey(node);
        long end = cluster.nowMillis() + OUTAGE_MILLIS;
        clients.run(dice.below(200));
        disturb(Kind.OUTAGE);
        // A retirement takes the failing keys away, and a queue with few keys cannot recognise an outage.
        await("the outage ends", () -> cluster.nowMillis() >= end);
        clients.setServiceDown(false);
        awaitProcessed(healthy, "outages without a loss");
    }

    private void hang(ClusteredNode node) throws IOException {
        setConsumerTimeout(node, TIMEOUT_MILLIS);
        misbehave(node, Fate.HANGING);
        setConsumerTimeout(faults.recover(), LONG_TIMEOUT_MILLIS);
    }

    private void setConsumerTimeout(ClusteredNode node, int millis) {
        Map<String, Object> definition = Map.of("consumer-timeout", millis);
        Policy policy = Policy.of("timeout", "^" + STANDARD + "$", Policy.Target.QUEUES, 0, definition, false);
        nodes.insist(node, new Command.SetPolicy(VHOST, policy));
    }

    /** One message has this fate at every attempt. The queue must dead-letter it, and deliver all others. */
    private void misbehave(ClusteredNode node, Fate fate) throws IOException {
        clients.setAffectedBy(fate);
        Job culprit = clients.publish(node, RING, dice.pick(KEYS), fate);
        List<Job> healthy = publishToEachKey(node);
        clients.run(dice.below(200));
        disturb(fate == Fate.HANGING ? Kind.HANG : Kind.CRASH_LOOP);
        await(culprit + " is dead-lettered", () -> jobs.isDead(culprit));
        awaitProcessed(healthy, "dead letters that end " + fate);
        clients.setAffectedBy(Fate.HEALTHY);
    }

    /** An operator pauses the queue, perhaps for a limited time. It must stay paused under its next leader. */
    private void pause(ClusteredNode node) throws IOException {
        boolean endsByItself = dice.oneIn(2);
        queues.pauseQueue(STANDARD, endsByItself ? PAUSE_MILLIS : Long.MAX_VALUE);
        clients.await("the pause is confirmed", () -> jobs.isPaused(STANDARD));
        List<Job> healthy = publishToEachKey(node);
        replaceLeader(Kind.PAUSE);
        clients.run(100);
        counts.add("paused queues with a new leader", jobs.isPaused(STANDARD) ? 1 : 0);
        if (endsByItself) {
            clients.await("the pause ends by itself", () -> areProcessed(healthy));
        }
        awaitProcessed(healthy, "pauses without a loss");
    }

    /** Publishes a healthy message for each key, and waits for the confirms. */
    private List<Job> publishToEachKey(ClusteredNode node) {
        List<Job> published = new ArrayList<>();
        KEYS.forEach(key -> published.add(clients.publish(node, RING, key, Fate.HEALTHY)));
        clients.await("every publish is answered", clients::areAnswered);
        isDiverted |= RingOperator.bindings(node).stream()
                .anyMatch(binding -> !binding.destination().equals(STANDARD)
                        && !binding.key().equals("0"));
        return published.stream().filter(job -> job.isConfirmed).toList();
    }

    private void disturb(Kind during) throws IOException {
        ClusteredNode node = dice.pick(nodes.serving().toList());
        switch (dice.below(6)) {
            case 0, 1, 2 -> replaceLeader(during);
            case 3 -> ring.changeWeights(node, dice.pick(RingOperator.QUEUES));
            case 4 -> ring.retire(node, dice.pick(RingOperator.QUEUES));
            default -> clients.deploy(STANDARD);
        }
    }

    /** Crashes the queue's leader or, in a run without failures, transfers the leadership. */
    private void replaceLeader(Kind during) throws IOException {
        ClusteredNode leader = leaderAccordingTo(dice.pick(nodes.serving().toList()));
        ClusteredNode other =
                dice.pick(nodes.serving().filter(node -> node != leader).toList());
        if (plan.hasFailures()) {
            faults.crash(leader);
        } else {
            queues.transferLead(other, STANDARD, other);
        }
        for (int ticks = 0; ticks < 10_000 / TICK_MILLIS && leaderAccordingTo(other) == leader; ticks += 10) {
            clients.run(1);
            clients.idle(9);
            noteRetirement();
        }
        counts.add("new leaders during " + during, leaderAccordingTo(other) == leader ? 0 : 1);
        nodes.heal();
    }

    private ClusteredNode leaderAccordingTo(ClusteredNode node) {
        return cluster.node(record(node, STANDARD).leaderNode().node());
    }

    private boolean noteRetirement() {
        isDiverted |= ring.isRetiring(STANDARD);
        return isDiverted;
    }

    /** Waits for a condition, or until the queue retires. */
    private void await(String what, BooleanSupplier condition) {
        queues.await(what, () -> noteRetirement() || condition.getAsBoolean());
    }

    private void awaitProcessed(List<Job> healthy, String event) {
        await("the healthy messages are processed", () -> areProcessed(healthy));
        counts.add(event, isDiverted ? 0 : 1);
    }

    private boolean areProcessed(List<Job> healthy) {
        return noteRetirement() || healthy.stream().allMatch(jobs::isProcessedOnRing);
    }
}
