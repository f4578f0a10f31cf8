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
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The steps that the incidents of a {@link KeyedWorkStory} share: they route all keys to the {@linkplain WorkQueue#STANDARD
 * standard queue}, give it messages, disturb it, and wait for its consumers and for its row in the list of problems.
 */
final class StandardQueue {
    static final List<String> KEYS =
            IntStream.range(0, 40).mapToObj(i -> "i" + i).toList();

    /** An outage lasts longer than the retries that the default delivery limit allows. */
    static final int OUTAGE_MILLIS = 24 * WorkQueue.STANDARD_DELAY_MILLIS;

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

    /** Whether the incident has replaced the queue's leader. */
    private boolean hasNewLeader;

    /** Whether a node stays dead, so that no other may fail. */
    private boolean lacksNode;

    StandardQueue(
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

    /** From now on, a node that is dead stays dead. */
    void loseNode() {
        lacksNode = true;
    }

    /** Ends the faults that may end, and returns a node that serves. */
    ClusteredNode recover() throws IOException {
        return lacksNode ? dice.pick(nodes.serving().toList()) : faults.recover();
    }

    /** Routes all keys to the queue, and returns a node that serves. */
    ClusteredNode begin(Object incident) throws IOException {
        ClusteredNode node = recover();
        clients.idle(25); // Lets earlier changes of the ring arrive.
        queues.await("every retirement has ended", () -> ring.stayingQueues().equals(RingOperator.QUEUES));
        nodes.insist(node, RingCatalogCommands.moveTo(RingOperator.QUEUES, STANDARD));
        queues.await(
                "the ring's waits end, and its queue is not paused",
                () -> !nodes.hasRingWaits() && queues.isRunning(node, STANDARD));
        isDiverted = false;
        hasNewLeader = false;
        cluster.trace("incident: " + incident);
        return node;
    }

    void end() throws IOException {
        ring.changeWeights(recover(), dice.pick(RingOperator.QUEUES));
    }

    void setPolicy(ClusteredNode node, Map<String, Object> definition) {
        Policy policy = Policy.of("incident", "^" + STANDARD + "$", Policy.Target.QUEUES, 0, definition, false);
        nodes.insist(node, new Command.SetPolicy(VHOST, policy));
    }

    /** Publishes a healthy message for each key, and waits for the confirms. */
    List<Job> publishToEachKey(ClusteredNode node) {
        return publish(node, KEYS);
    }

    /** Publishes a healthy message for each of these keys, and returns those that are confirmed. */
    List<Job> publish(ClusteredNode node, List<String> keys) {
        List<Job> published = new ArrayList<>();
        keys.forEach(key -> published.add(clients.publish(node, RING, key, Fate.HEALTHY)));
        clients.await("every publish is answered", clients::areAnswered);
        isDiverted |= RingOperator.bindings(node).stream()
                .anyMatch(binding -> !binding.destination().equals(STANDARD)
                        && !binding.key().equals("0"));
        return published.stream().filter(job -> job.isConfirmed).toList();
    }

    void disturb(Object during) throws IOException {
        ClusteredNode node = dice.pick(nodes.serving().toList());
        switch (dice.below(6)) {
            case 0, 1, 2 -> replaceLeader(during);
            case 3 -> ring.changeWeights(node, dice.pick(RingOperator.QUEUES));
            case 4 -> ring.retire(node, dice.pick(RingOperator.QUEUES));
            default -> clients.deploy(STANDARD);
        }
    }

    /** Crashes the queue's leader or, if no node may fail, transfers the leadership. */
    void replaceLeader(Object during) throws IOException {
        ClusteredNode leader = leaderAccordingTo(dice.pick(nodes.serving().toList()));
        ClusteredNode other =
                dice.pick(nodes.serving().filter(node -> node != leader).toList());
        if (plan.hasFailures() && !lacksNode) {
            faults.crash(leader);
        } else {
            queues.transferLead(other, STANDARD, other);
        }
        for (int ticks = 0; ticks < 10_000 / TICK_MILLIS && leaderAccordingTo(other) == leader; ticks += 10) {
            clients.run(1);
            clients.idle(9);
            noteRetirement();
        }
        hasNewLeader = leaderAccordingTo(other) != leader;
        counts.add("new leaders during " + during, hasNewLeader ? 1 : 0);
        if (!lacksNode) {
            nodes.heal();
        }
    }

    ClusteredNode leaderAccordingTo(ClusteredNode node) {
        return cluster.node(record(node, STANDARD).leaderNode().node());
    }

    boolean noteRetirement() {
        isDiverted |= ring.isRetiring(STANDARD);
        return isDiverted;
    }

    /** Waits for a condition, or until the queue retires. */
    void await(String what, BooleanSupplier condition) {
        queues.await(what, () -> noteRetirement() || condition.getAsBoolean());
    }

    /**
     * Waits until the queue's leader reports a problem, or until the queue retires. No operator resumes the queue meanwhile.
     *
     * @param tenant the tenant that the row must name; null for a problem of the whole queue
     */
    void awaitProblem(String kind, @Nullable String tenant) {
        awaitProblem(kind, tenant, () -> false);
    }

    /** The same for a problem that may end by itself. */
    void awaitProblem(String kind, @Nullable String tenant, BooleanSupplier hasEnded) {
        clients.await(
                "the list of problems has the row " + kind,
                () -> noteRetirement() || hasEnded.getAsBoolean() || reports(kind, tenant));
        counts.add("reports of " + kind + (hasNewLeader ? " by a new leader" : ""), reports(kind, tenant) ? 1 : 0);
    }

    boolean reports(String kind, @Nullable String tenant) {
        return nodes.problems().stream()
                .anyMatch(row -> row.queue().equals(STANDARD)
                        && row.kind().equals(kind)
                        && Objects.equals(row.tenant(), tenant));
    }

    void awaitProcessed(List<Job> healthy, String event) {
        await("the healthy messages are processed", () -> areProcessed(healthy));
        counts.add(event, isDiverted ? 0 : 1);
    }

    boolean areProcessed(List<Job> healthy) {
        return noteRetirement() || healthy.stream().allMatch(jobs::isProcessedOnRing);
    }
}
