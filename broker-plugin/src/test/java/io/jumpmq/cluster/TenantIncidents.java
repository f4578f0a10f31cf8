package io.jumpmq.cluster;

import static io.jumpmq.cluster.WorkQueue.STANDARD;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.TenantOverride.Rule;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.port.KeyPage;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The incidents of a {@link KeyedWorkStory} that concern one tenant of the {@link StandardQueue}, or its limits. Each has a
 * tenant of its own, and the other tenants must be served meanwhile. The list of problems must name a tenant that fails or is paused.
 */
final class TenantIncidents {
    enum Kind {
        FLOOD,
        TENANT_OUTAGE,
        FATAL_TENANT,
        TENANT_PAUSE,
        MAX_UNACKED,
        REDRIVE
    }

    private static final int TENANT_RATE = 10;
    private static final int QUEUE_RATE = 100;
    private static final int MAX_LENGTH = 12;
    private static final int TENANT_UNACKED = 2;
    private static final int QUEUE_UNACKED = 5;

    /** A rate allows one delivery at once under each leader, of which an incident has at most this many. */
    private static final int MAX_LEADERS = 3;

    private final WorkPlan plan;
    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkLedger jobs;
    private final WorkClients clients;
    private final QueueOperator queues;
    private final StandardQueue standard;

    private int incidents;
    private String tenant = "";

    TenantIncidents(WorkContext context, WorkClients clients, QueueOperator queues, StandardQueue standard) {
        this.plan = context.plan();
        this.dice = context.dice();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.jobs = context.jobs();
        this.clients = clients;
        this.queues = queues;
        this.standard = standard;
    }

    void strike(Kind kind) throws IOException {
        tenant = "n" + ++incidents;
        ClusteredNode node = standard.begin(kind);
        switch (kind) {
            case FLOOD -> flood(node);
            case TENANT_OUTAGE -> outage(node);
            case FATAL_TENANT -> crashConsumers(node);
            case TENANT_PAUSE -> pause(node);
            case MAX_UNACKED -> limitUnacked(node);
            case REDRIVE -> redrive(node);
        }
        jobs.watch(job -> {});
        standard.end();
    }

    private boolean isOwn(Job job) {
        return job.tenant().equals(tenant);
    }

    /** Publishes this many messages of the tenant, two for each key. */
    private List<Job> publish(ClusteredNode node, int count) {
        return standard.publish(
                node,
                IntStream.range(0, count).mapToObj(i -> tenant + "-" + i / 2).toList());
    }

    private void override(ClusteredNode node, Rule rule, Object value) {
        nodes.insist(node, queues.override(STANDARD, tenant, rule, value));
        clients.idle(25); // Lets the queue's leader apply it.
    }

    private void awaitIfNeeded(String what, BooleanSupplier condition) {
        if (!condition.getAsBoolean()) {
            standard.await(what, condition);
        }
    }

    private void removeLimits() throws IOException {
        standard.setPolicy(standard.recover(), Map.of("tenant-max-length", 1_000_000));
    }

    /** The tenant floods the queue, and both have a rate. Neither may be exceeded, and the other tenants go first. */
    private void flood(ClusteredNode node) throws IOException {
        standard.setPolicy(node, Map.of("delivery-rate", QUEUE_RATE + "/s"));
        override(node, Rule.RATE, TENANT_RATE + "/s");
        long start = cluster.nowMillis();
        int first = jobs.created();
        AtomicInteger all = new AtomicInteger();
        AtomicInteger own = new AtomicInteger();
        jobs.watch(job -> {
            long millis = cluster.nowMillis() - start;
            assertThat(all.addAndGet(job.number >= first ? 1 : 0))
                    .as("the queue's deliveries in %d ms", millis)
                    .isLessThanOrEqualTo((int) (QUEUE_RATE * millis / 1_000) + MAX_LEADERS);
            assertThat(own.addAndGet(isOwn(job) ? 1 : 0))
                    .as("the tenant's deliveries in %d ms", millis)
                    .isLessThanOrEqualTo((int) (TENANT_RATE * millis / 1_000) + MAX_LEADERS);
        });
        List<Job> flood = publish(node, 80);
        standard.awaitProcessed(standard.publishToEachKey(node), "tenants served beside a flood");
        if (!standard.noteRetirement()) {
            assertThat(standard.areProcessed(flood))
                    .as("the flood has ended first")
                    .isFalse();
        }
        standard.disturb(Kind.FLOOD);
        standard.awaitProcessed(flood, "floods within their rates");
        jobs.watch(job -> {});
        removeLimits();
    }

    /** All the tenant's messages fail. None may reach the delivery limit, although other tenants succeed. */
    private void outage(ClusteredNode node) throws IOException {
        clients.setServiceDownFor(this::isOwn);
        List<Job> failing = publish(node, 30);
        // Without memory, each failing key stops its line. If the whole queue has under five, too few keys then fail.
        boolean hidesKeys = plan.lacksKeyMemory() && plan.capacities().lines() < WaitInvariants.LEAST_LINES;
        failing.forEach(job -> job.mayFailAlone = hidesKeys);
        long end = cluster.nowMillis() + StandardQueue.OUTAGE_MILLIS;
        clients.run(dice.below(200));
        standard.awaitProcessed(standard.publishToEachKey(node), "tenants served beside an outage");
        standard.disturb(Kind.TENANT_OUTAGE);
        standard.awaitProblem("tenant_outage", tenant, () -> hidesKeys && standard.reports("key_memory", null));
        standard.await("the outage ends", () -> {
            clients.run(dice.oneIn(10) ? 1 : 0);
            return cluster.nowMillis() >= end;
        });
        clients.setServiceDownFor(job -> false);
        standard.await(
                "the tenant's messages have left",
                () -> standard.areProcessed(failing.stream()
                        .filter(job -> !(hidesKeys && jobs.isDead(job)))
                        .toList()));
        counts.add("outages of a tenant without a loss", hidesKeys || standard.noteRetirement() ? 0 : 1);
    }

    /**
     * Each of the tenant's messages crashes its consumer, until the consumers are repaired. The next leader must find the
     * tenant again. No message may reach the delivery limit, of this tenant or another.
     */
    private void crashConsumers(ClusteredNode node) throws IOException {
        clients.crashFor(this::isOwn);
        List<Job> fatal = publish(node, 30);
        List<Job> others = standard.publishToEachKey(node);
        clients.run(dice.below(200));
        standard.replaceLeader(Kind.FATAL_TENANT);
        standard.awaitProcessed(others, "tenants served beside a fatal one");
        standard.awaitProblem("tenant_outage", tenant);
        serveOthersThroughTrial(standard.recover());
        clients.crashFor(job -> false);
        standard.awaitProcessed(fatal, "fatal tenants without a loss");
    }

    /** Keeps the consumers busy until the suspected tenant crashes one again. That must interrupt no other tenant's message. */
    private void serveOthersThroughTrial(ClusteredNode node) {
        clients.idle(25); // Lets the deliveries from before the suspicion arrive. A busy consumer may then keep one for
        // seconds.
        awaitIfNeeded(
                "no consumer holds a message of the tenant",
                () -> clients.heldFrom(STANDARD).stream().noneMatch(this::isOwn));
        ClusteredNode leader = standard.leaderAccordingTo(node);
        long crashes = counts.of(WorkClients.TENANT_CRASHES);
        List<Job> others = new ArrayList<>();
        standard.await("the tenant has its next trial", () -> {
            if (standard.areProcessed(others)) {
                others.addAll(standard.publishToEachKey(node));
            }
            return counts.of(WorkClients.TENANT_CRASHES) > crashes;
        });
        standard.awaitProcessed(others, "tenants served beside a suspected one");
        if (!standard.noteRetirement() && standard.leaderAccordingTo(node) == leader) {
            assertThat(others).as("the messages beside a trial").noneMatch(job -> job.hasMetFatalTenant);
            counts.add("trials that interrupted no other tenant");
        }
    }

    /** An operator pauses the tenant and limits its length. That must outlast the leader. Then it is resumed, perhaps purged. */
    private void pause(ClusteredNode node) throws IOException {
        // Unsorted messages do not count towards their tenant's limit.
        awaitIfNeeded("the backlog is sorted", () -> !queues.isSorting(node, STANDARD));
        override(node, Rule.MAX_LENGTH, MAX_LENGTH);
        override(node, Rule.PAUSE, Long.MAX_VALUE);
        forbid(this::isOwn, "its tenant is paused");
        List<Job> accepted = publish(node, 2 * MAX_LENGTH);
        standard.awaitProblem("tenant_paused", tenant);
        if (plan.capacities().tenantNumbers() < Capacities.DEFAULT.tenantNumbers()) {
            // The messages of a tenant without a number count towards its limit only once the new leader has read them.
            jobs.cancelResends(this::isOwn);
        }
        standard.replaceLeader(Kind.TENANT_PAUSE);
        ClusteredNode next = standard.recover();
        standard.awaitProblem("tenant_paused", tenant);
        List<Job> later = publish(next, 2);
        List<Job> others = standard.publishToEachKey(next);
        if (!standard.noteRetirement()) {
            assertThat(accepted).as("the messages that the length limit allows").hasSize(MAX_LENGTH);
            assertThat(later).as("the messages beyond the length limit").isEmpty();
            assertThat(others).as("the confirmed messages of other tenants").hasSameSizeAs(StandardQueue.KEYS);
            counts.add("tenants at their length limit");
        }
        standard.awaitProcessed(others, "tenants served beside a pause");
        boolean purges = !standard.noteRetirement() && dice.oneIn(2);
        if (purges) {
            purge(accepted);
        }
        forbid(job -> purges && accepted.contains(job), "it was purged");
        override(standard.recover(), Rule.PAUSE, TenantOverride.UNSET);
        override(standard.recover(), Rule.MAX_LENGTH, TenantOverride.UNSET);
        standard.awaitProcessed(purges ? publish(standard.recover(), 2 * MAX_LENGTH) : accepted, "resumed tenants");
    }

    private void forbid(Predicate<Job> isForbidden, String why) {
        jobs.watch(job -> assertThat(isForbidden.test(job))
                .as("%s is delivered although %s", job, why)
                .isFalse());
    }

    private void purge(List<Job> ready) throws IOException {
        List<KeyPage> pages = new ArrayList<>();
        queues.purgeTenant(STANDARD, tenant, pages::add);
        clients.await("the purge is confirmed", () -> !pages.isEmpty());
        assertThat(pages.get(0).ready()).as("the purged messages").isEqualTo(ready.size());
        ready.forEach(jobs::purged);
        counts.add("purged tenants");
        standard.replaceLeader("a purge");
    }

    /** The consumers stall. They must not get more than the limits allow, also from the next leader. */
    private void limitUnacked(ClusteredNode node) throws IOException {
        standard.setPolicy(node, Map.of("max-unacked", QUEUE_UNACKED));
        override(node, Rule.MAX_UNACKED, TENANT_UNACKED);
        int first = jobs.created();
        jobs.watch(job -> {
            List<Job> others = clients.heldFrom(STANDARD).stream()
                    .filter(held -> held.number >= first && held.isConfirmed && !held.equals(job))
                    .toList();
            assertThat(others).as("unsettled beside %s", job).hasSizeLessThan(QUEUE_UNACKED);
            if (isOwn(job)) {
                assertThat(others)
                        .as("its tenant's, beside %s", job)
                        .filteredOn(this::isOwn)
                        .hasSizeLessThan(TENANT_UNACKED);
            }
        });
        List<Job> published = new ArrayList<>(publish(node, 30));
        clients.slowDown(STANDARD);
        published.addAll(standard.publishToEachKey(node));
        clients.idle(25);
        counts.add(
                "queues at their limit of unsettled deliveries",
                clients.heldFrom(STANDARD).size() == QUEUE_UNACKED ? 1 : 0);
        standard.replaceLeader(Kind.MAX_UNACKED);
        clients.idle(50);
        clients.recover();
        standard.awaitProcessed(published, "limits of unsettled deliveries that held");
        jobs.watch(job -> {});
        removeLimits();
    }

    /** The consumers reject the tenant's messages. An operator returns them, and they must then obey the tenant's pause. */
    private void redrive(ClusteredNode node) throws IOException {
        clients.idle(25);
        clients.kill(WorkLedger.DEAD_LETTERS);
        clients.refuse(this::isOwn);
        List<Job> rejected = publish(node, 10);
        standard.await("the messages are rejected", () -> rejected.stream().allMatch(job -> job.failures > 0));
        clients.idle(25);
        clients.refuse(job -> false);
        if (!standard.noteRetirement()) {
            override(node, Rule.PAUSE, Long.MAX_VALUE);
            forbid(this::isOwn, "its tenant is paused");
            AtomicBoolean isAnswered = new AtomicBoolean();
            queues.redrive(node, tenant, () -> isAnswered.set(true));
            clients.await("the redrive ends", isAnswered::get);
            standard.replaceLeader(Kind.REDRIVE);
            jobs.watch(job -> {});
            override(standard.recover(), Rule.PAUSE, TenantOverride.UNSET);
            standard.awaitProcessed(rejected, "redriven tenants");
        }
        clients.recover();
    }
}
