package io.jumpmq.cluster;

import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.cluster.Job.Fate;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The applications of a {@link KeyedWorkStory}: a publisher on each node, and two consumers at each queue. */
final class WorkClients {
    static final List<String> KEYS =
            IntStream.range(0, 8).mapToObj(i -> "k" + i).toList();

    static final String TENANT_CRASHES = "crashes by a fatal tenant";

    static final String RECEIPTS = "extensions through another connection";
    static final String DEAD_RECEIPTS = "requests with dead receipts";
    private static final int MAX_UNANSWERED = 8;

    /** Half of the handlers that take this long ask for more time. */
    private static final int LONG_MILLIS = 2_000;

    /**
     * A consumer rejects a message without requeueing after this many failures, so that retries end even without a
     * delivery limit.
     */
    private static final int MAX_FAILURES = 2 * WorkQueue.DELIVERY_LIMIT;

    private final WorkPlan plan;
    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkLedger jobs;
    private final ReplacedLeaderInvariant replaced;
    private final OverlapInvariant overlaps;
    private final List<WorkClient> clients = new ArrayList<>();

    /** The queues that have consumers, with their prefetch. */
    private final Map<String, Integer> prefetches = new LinkedHashMap<>(Map.of(WorkLedger.DEAD_LETTERS, 5));

    /** The exchanges that feed shovels, and whether those lead to the ring. Only there may a job fail. */
    private final Map<String, Boolean> inlets = new LinkedHashMap<>();

    private final List<String> outlets = new ArrayList<>();

    /** The queue whose consumers currently process nothing, so that it builds a backlog; empty for none. */
    private String slowQueue = "";

    /** The queue that gets no new consumers; empty for none. */
    private String abandonedQueue = "";

    /** The jobs that the consumers of the standard queue fail, because their service is down. */
    private Predicate<Job> serviceIsDownFor = job -> false;

    /** Whether they reject those jobs without requeueing, as many frameworks do. */
    private boolean rejectsInOutages;

    /** The jobs that those consumers reject without requeueing. */
    private Predicate<Job> refused = job -> false;

    /** The jobs that crash those consumers, because their tenant is fatal. */
    private Predicate<Job> crashing = job -> false;

    /** The fate of an incident that affects the standard queue's consumers now; {@link Fate#HEALTHY} for none. */
    private Fate affectedBy = Fate.HEALTHY;

    /** Lets those consumers make a request for a job instead of processing it. Returns whether they have. */
    private BiPredicate<WorkClient, Job> requesting = (consumer, job) -> false;

    private int connections;

    WorkClients(WorkContext context) {
        this.plan = context.plan();
        this.dice = context.dice();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.jobs = context.jobs();
        this.replaced = context.replaced();
        this.overlaps = new OverlapInvariant(context);
    }

    void consumeFrom(WorkQueue queue) {
        // In a plain queue, only a prefetch of 1 keeps the order through a requeue.
        prefetches.put(queue.name(), queue.isElastic() ? 5 : 1);
    }

    /** Starts to publish to a shovel's exchange, and to consume from the queues behind it. */
    void use(ShovelRoute route) {
        inlets.put(route.inlet(), route.outlets().isEmpty());
        route.outlets().forEach(this::consumeFrom);
        outlets.addAll(route.outletNames());
    }

    String slowQueue() {
        return slowQueue;
    }

    void slowDown(String queue) {
        slowQueue = queue;
    }

    /** Gives a queue no new consumers, and all other queues theirs again. */
    void abandon(String queue) {
        abandonedQueue = queue;
    }

    /** Lets the consumers of all queues work again. */
    void recover() {
        slowQueue = "";
        abandonedQueue = "";
    }

    void setServiceDownFor(Predicate<Job> affected) {
        serviceIsDownFor = affected;
    }

    void setRejectsInOutages(boolean on) {
        rejectsInOutages = on;
    }

    void refuse(Predicate<Job> affected) {
        refused = affected;
    }

    void requestWith(BiPredicate<WorkClient, Job> handler) {
        requesting = handler;
    }

    void crashFor(Predicate<Job> affected) {
        crashing = affected;
    }

    /** The different jobs that a queue's consumers have not settled. */
    List<Job> heldFrom(String queue) {
        return consumersOf(queue)
                .flatMap(client -> client.held().stream())
                .distinct()
                .toList();
    }

    void setAffectedBy(Fate fate) {
        affectedBy = fate;
        clients.forEach(WorkClient::endHangs);
    }

    void deploy(String queue) {
        counts.add("deployments");
        cluster.trace("deploy the consumers of " + queue);
        consumersOf(queue).forEach(WorkClient::leaveInOrder);
    }

    /** Kills a queue's consumers, and {@linkplain #abandon abandons} it. */
    void kill(String queue) {
        cluster.trace("kill the consumers of " + queue);
        abandon(queue);
        consumersOf(queue).forEach(WorkClient::hangUp);
    }

    WorkClient addConsumer(ClusteredNode node, String queue) {
        return connect(node).consume(queue, prefetches.get(queue));
    }

    void hangUp(ClusteredNode node) {
        clients.stream().filter(client -> client.node == node).forEach(WorkClient::hangUp);
        clients.removeIf(client -> !client.isOpen());
    }

    /** Ends the connections of the consumers that a node sends away because it is out of service or isolated. */
    void leaveUnfitNodes() {
        for (WorkClient client : clients) {
            boolean consumes = client.isOpen() && !client.queue().isEmpty();
            if (consumes && nodes.isOutOfService(client.node)) {
                counts.add("consumers of a node that is out of service");
                client.hangUp();
            } else if (consumes && client.node.isIsolated()) {
                client.tick();
            }
        }
    }

    boolean areAnswered() {
        return clients.stream().allMatch(client -> client.unanswered() == 0);
    }

    // Time.

    /** Lets publishers and consumers work for this many ticks of the clock. */
    void run(int ticks) {
        for (int i = 0; i < ticks; i++) {
            publish();
            work();
            cluster.tick(dice.oneIn(3) ? 1 : ReplicatedCluster.TICK_MILLIS);
        }
    }

    /** Lets only the consumers work for this many ticks of the clock. */
    void idle(int ticks) {
        for (int i = 0; i < ticks; i++) {
            work();
            cluster.tick(ReplicatedCluster.TICK_MILLIS);
        }
    }

    /** Waits for a condition, while consumers work. */
    void await(String what, BooleanSupplier condition) {
        cluster.await(what, () -> {
            work();
            return nodes.serving().findAny().isPresent() && condition.getAsBoolean();
        });
    }

    // Publishers.

    /** Lets each publisher send a message, or not. */
    private void publish() {
        nodes.serving().forEach(node -> {
            WorkClient publisher = publisherAt(node);
            if (publisher.unanswered() < MAX_UNANSWERED && dice.oneIn(4)) {
                Job resent = jobs.nextResend();
                Job job = resent != null ? resent : drawJob();
                publisher.publish(job);
                if (resent != null || dice.oneIn(20)) {
                    counts.add("resends");
                    publisher.publish(job);
                }
            }
        });
    }

    private Job drawJob() {
        String exchange = dice.oneIn(3) ? dice.pick(List.copyOf(inlets.keySet())) : RingClient.RING;
        Job job =
                jobs.create(exchange, dice.pick(KEYS), inlets.getOrDefault(exchange, true) ? drawFate() : Fate.HEALTHY);
        job.millis = plan.takesTime() ? drawMillis() : 0;
        return job;
    }

    private int drawMillis() {
        return dice.oneIn(300) ? dice.between(LONG_MILLIS, 9_000) : dice.oneIn(8) ? dice.between(1, 300) : 0;
    }

    private Fate drawFate() {
        return dice.oneIn(60) ? Fate.FATAL : dice.oneIn(40) ? Fate.POISON : dice.oneIn(8) ? Fate.FLAKY : Fate.HEALTHY;
    }

    Job publish(ClusteredNode node, String exchange, String key, Fate fate) {
        Job job = jobs.create(exchange, key, fate);
        publisherAt(node).publish(job);
        return job;
    }

    /** Publishes many jobs at once, to build a backlog. */
    void burst(ClusteredNode node, String exchange, int count, int padding) {
        for (int i = 0; i < count; i++) {
            Job job = jobs.create(exchange, dice.pick(KEYS), Fate.HEALTHY);
            job.padding = padding;
            publisherAt(node).publish(job);
        }
    }

    private WorkClient publisherAt(ClusteredNode node) {
        return clients.stream()
                .filter(client -> client.node == node && client.queue().isEmpty() && client.isOpen())
                .findAny()
                .orElseGet(() -> connect(node));
    }

    private WorkClient connect(ClusteredNode node) {
        WorkClient client = new WorkClient(node, nextConnectionId(), plan, jobs, replaced);
        clients.add(client);
        return client;
    }

    int nextConnectionId() {
        return ++connections;
    }

    /** A publisher on another node than the consumer's. */
    private Optional<WorkClient> senderFor(WorkClient consumer) {
        return clients.stream()
                .filter(client -> client.isOpen() && client.queue().isEmpty() && client.node != consumer.node)
                .findFirst();
    }

    /** If such a receipt named a later delivery, that job would never be done. */
    private void useDeadReceipts(WorkClient consumer) {
        consumer.deadReceipts()
                .forEach(receipt -> senderFor(consumer).ifPresent(sender -> {
                    counts.add(DEAD_RECEIPTS);
                    sender.send(Verb.POSTPONE, receipt, DeliveryRequest.MAX_MILLIS);
                }));
    }

    // Consumers.

    Stream<WorkClient> consumersOf(String queue) {
        return clients.stream().filter(client -> client.queue().equals(queue));
    }

    /** Keeps two consumers at each queue, and lets each settle one delivery. */
    private void work() {
        nodes.startShovels();
        if (nodes.hasRetirements()) {
            jobs.retiring();
        }
        listen();
        clients.stream()
                .filter(client -> client.isCancelled() && !client.isOpen())
                .forEach(client -> counts.add("ends of clients that ignored a cancel"));
        clients.forEach(this::useDeadReceipts);
        clients.removeIf(client -> !client.isOpen());
        if (dice.oneIn(20)) {
            consumersOf(WorkQueue.STANDARD).forEach(WorkClient::tick);
        }
        String wanted = dice.pick(List.copyOf(prefetches.keySet()));
        List<ClusteredNode> serving = nodes.accepting().toList();
        if (!serving.isEmpty()
                && !wanted.equals(abandonedQueue)
                && consumersOf(wanted).count() < 2) {
            addConsumer(dice.pick(serving), wanted);
        }
        for (WorkClient consumer : clients) {
            consumer.finish(cluster.nowMillis());
            Job job = consumer.next();
            if (job != null && consumer.queue().equals(WorkLedger.DEAD_LETTERS)) {
                consumer.ack();
            } else if (job != null && !consumer.queue().equals(slowQueue)) {
                process(consumer, job);
            }
        }
    }

    /** Lets the clients read what the brokers have sent. */
    void listen() {
        replaced.update();
        clients.forEach(WorkClient::listen);
        overlaps.check(clients);
    }

    private void process(WorkClient consumer, Job job) {
        if (consumer.queue().equals(WorkQueue.STANDARD)
                && (requesting.test(consumer, job) || suffersIncident(consumer, job))) {
            return;
        }
        boolean succeeds =
                job.fate != Fate.POISON && job.fate != Fate.FATAL && (job.fate != Fate.FLAKY || job.failures > 0);
        if (succeeds && job.millis > 0) {
            begin(consumer, job.millis, job.millis >= LONG_MILLIS && dice.oneIn(2));
            job.millis = 0;
            return;
        } else if (succeeds) {
            cluster.trace(consumer.queue() + " processes " + job);
            jobs.processed(consumer.queue(), job);
            if (!outlets.contains(consumer.queue()) && dice.oneIn(30)) {
                republish(consumer, job);
            }
            consumer.ack();
            return;
        }
        cluster.trace(consumer.queue() + " fails " + job);
        counts.add("failures: " + job.fate);
        if (++job.failures > MAX_FAILURES) {
            consumer.reject(false);
        } else if (job.fate == Fate.FATAL) {
            consumer.hangUp();
        } else {
            requeue(consumer);
        }
    }

    /**
     * Publishes a copy of a consumer's oldest delivery: through another node with the delivery's mark, or on the
     * consumer's own connection without it.
     */
    private void republish(WorkClient consumer, Job job) {
        Optional<WorkClient> sender = senderFor(consumer);
        Optional<String> mark = consumer.copyMark();
        // A copy that has passed a queue without deduplication still has the mark of an earlier delivery.
        if (job.number % 2 == 0
                && sender.isPresent()
                && mark.isPresent()
                && !mark.get().equals(job.copyMark)) {
            counts.add("copies through another node");
            sender.get().publish(jobs.copyOf(job, mark.get()));
        } else {
            counts.add("copies by consumers");
            consumer.publish(jobs.copyOf(job));
        }
    }

    /** Lets a consumer work on its oldest delivery for a time. Half of the consumers have only one handler. */
    void begin(WorkClient consumer, long millis, boolean isExtended) {
        cluster.trace("client " + consumer.id + " begins " + consumer.next() + " for " + millis + " ms");
        counts.add(millis > 30_000 ? "handlers over 30 s" : millis > 5_000 ? "handlers over 5 s" : "short handlers");
        if (isExtended) {
            counts.add("handlers that extend");
            if (consumer.extendsThroughSender()) {
                counts.add(RECEIPTS);
            }
            consumer.extend(2 * millis, senderFor(consumer).orElse(consumer));
        }
        consumer.begin(cluster.nowMillis() + millis, consumer.id % 2 == 0);
    }

    /** Whether an incident makes a queue's consumers fail a job, and others like it. */
    boolean wouldFail(String queue, Job job) {
        return queue.equals(WorkQueue.STANDARD) && (serviceIsDownFor.test(job) || crashing.test(job));
    }

    /** Lets an attempt fail because of the current incident, if that affects it. Returns whether it does. */
    private boolean suffersIncident(WorkClient consumer, Job job) {
        if (refused.test(job)) {
            job.failures++;
            consumer.reject(false);
        } else if (serviceIsDownFor.test(job)) {
            counts.add("failures in outages");
            job.hasMetOutage = true;
            if (rejectsInOutages) {
                consumer.reject(false);
            } else {
                requeue(consumer);
            }
        } else if (crashing.test(job)) {
            counts.add(TENANT_CRASHES);
            consumer.held().forEach(held -> held.hasMetFatalTenant = true);
            consumer.hangUp();
        } else if (affectedBy == Fate.SPOILS_BATCH
                && consumer.held().stream().anyMatch(held -> held.fate == affectedBy)) {
            counts.add("failed batches", consumer.held().size() > 1 ? 1 : 0);
            consumer.nackAll();
        } else if (job.fate != affectedBy || affectedBy == Fate.HEALTHY) {
            return false;
        } else if (job.fate == Fate.HANGING) {
            counts.add("hangs");
            consumer.hang(dice.oneIn(2));
        } else if (dice.oneIn(2)) {
            counts.add("crashes in a loop");
            consumer.hangUp();
        } else {
            counts.add("orderly stops in a loop");
            consumer.leaveInOrder();
        }
        cluster.trace("client " + consumer.id + " fails " + job + " in an incident");
        return true;
    }

    private void requeue(WorkClient consumer) {
        if (dice.oneIn(3)) {
            consumer.nack();
        } else {
            consumer.reject(true);
        }
    }
}
