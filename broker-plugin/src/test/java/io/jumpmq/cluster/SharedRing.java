package io.jumpmq.cluster;

import static io.jumpmq.simulation.SimulatedNode.VHOST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.cluster.SharingWorker.Profile;
import io.jumpmq.simulation.EventCounts;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * An application that runs beside the others of a story, and meets that story's faults. Its ordered ring has {@code
 * spread-consumers}, its queues have a single active consumer, and its {@linkplain SharingWorker workers} subscribe to all of
 * them. {@link SharedRingChanges} changes the workers and the ring, and {@link SpreadInvariants} checks what the workers see. In
 * the end, every confirmed job must have been processed, and each key in order.
 */
final class SharedRing {
    static final String NAME = "shared";
    static final String KEY = "spread-consumers";

    /** No worker with a channel for each queue needs longer for the jobs that it has from one of them. */
    static final long PREFETCHED_MILLIS = 2_200;

    /** The publisher sends two jobs to one queue, and to the next queue after this time. */
    private static final long PUBLISH_MILLIS = 500;

    /** The publisher skips a queue in which this many jobs wait, because a worker with a prefetch of 1 can be slower than it. */
    private static final int MAX_WAITING = 60;

    /** How long a failover or the return of a node may take. */
    private static final long FAILOVER_MILLIS = 8_000;

    private static final long EXPECTED_WAIT_MILLIS = 600_000;

    /** How the ring gets {@code spread-consumers}. An argument overrides the policy. */
    enum Setting {
        ARGUMENT,
        POLICY
    }

    private record Request(SimulatedNode node, CompletableFuture<?> answer) {}

    final List<String> queues;
    final SpreadInvariants invariants;
    final SharedRingReceivers receivers;

    private final SharedRingHost host;
    private final Dice dice;
    private final EventCounts counts;
    private final SharedRingLedger ledger;
    private final SharedRingChanges changes;
    private final List<SharingWorker> workers = new ArrayList<>();

    /** The workers that should run, each with the time from which it may connect. */
    private final Map<Profile, Long> wanted = new LinkedHashMap<>();

    /** The operator's commands. Each is repeated until the broker has accepted it. */
    private final Deque<Function<SimulatedNode, Command>> commands = new ArrayDeque<>();

    /** For each queue, a key that the ring sends to it. */
    private final Map<String, String> keys = new TreeMap<>();

    private Map<String, Integer> weights = Map.of();
    private List<SimulatedNode> accepting = List.of();
    private @Nullable SharedRingPublisher publisher;
    private @Nullable Request request;
    private long requestMillis;
    private long acceptingMillis;
    private long ringEpoch = -1;
    private long leaderEpochs;
    private long publishMillis;
    private long stepMillis;
    private int rounds;
    private boolean isPublishing = true;

    /** How many more jobs the publisher sends as fast as it can. */
    private int burst;

    SharedRing(
            SharedRingHost host,
            Dice dice,
            EventCounts counts,
            Setting setting,
            boolean hasClassicQueues,
            SpreadLimits limits) {
        this.host = host;
        this.dice = dice;
        this.counts = counts;
        this.queues =
                IntStream.range(0, dice.between(4, 8)).mapToObj(i -> NAME + i).toList();
        this.ledger = new SharedRingLedger(host::nowMillis);
        this.invariants = new SpreadInvariants(host, counts, ledger, workers, limits);
        this.receivers = new SharedRingReceivers(host, dice, counts, invariants);
        counts.add(KEY + " by " + setting);
        declare(setting, hasClassicQueues);
        this.changes = new SharedRingChanges(this, host, dice, counts, setting, limits);
    }

    /** Limits that let the ring settle within seconds, and may leave its calculations a small budget and no memory. */
    static SpreadLimits drawLimits(Dice dice, int steadyMillis) {
        return new SpreadLimits(
                steadyMillis,
                dice.pick(List.of(100, 250, 1_000)),
                dice.pick(List.of(16, 64, 64, SpreadLimits.DEFAULT.pairs())),
                dice.pick(List.of(1, 2, SpreadLimits.DEFAULT.results())));
    }

    private void declare(Setting setting, boolean hasClassicQueues) {
        FieldTable ofRing = FieldTable.of(
                setting == Setting.ARGUMENT
                        ? Map.of("x-ordered", true, "x-ordered-timeout", 0, "x-" + KEY, true)
                        : Map.of("x-ordered", true, "x-ordered-timeout", 0));
        ask(node -> new Command.DeclareExchange(
                VHOST,
                NAME,
                "x-consistent-hash",
                true,
                false,
                false,
                ofRing,
                node.broker().operator()));
        for (String queue : queues) {
            boolean isQuorum = !hasClassicQueues || dice.oneIn(2);
            Map<String, Object> arguments =
                    new HashMap<>(Map.of("x-single-active-consumer", true, "x-expected-wait", EXPECTED_WAIT_MILLIS));
            if (isQuorum) {
                arguments.putAll(Map.of("x-queue-type", "quorum", "x-delivery-limit", -1));
            }
            invariants.declared(queue, isQuorum);
            counts.add(isQuorum ? "shared quorum queues" : "shared classic queues");
            ask(node -> RingCatalogCommands.declareQueue(node, queue, arguments));
        }
        ask(node -> RingCatalogCommands.declareQueue(
                node, SharedRingReceivers.QUEUE, Map.of("x-single-active-consumer", true, "x-queue-type", "quorum")));
    }

    // What the operator does.

    void ask(Function<SimulatedNode, Command> command) {
        commands.add(command);
    }

    /** The weights of the queues that have keys. */
    Map<String, Integer> weights() {
        return weights;
    }

    List<Profile> profiles() {
        return List.copyOf(wanted.keySet());
    }

    void start(Profile profile) {
        wanted.put(profile, 0L);
    }

    /** Ends a worker's process, with whatever it holds. */
    void kill(Profile profile) {
        wanted.remove(profile);
        workers.stream().filter(worker -> worker.profile.equals(profile)).forEach(SharedRingClient::hangUp);
    }

    void setHanging(Profile profile, boolean on) {
        workers.stream().filter(worker -> worker.profile.equals(profile)).forEach(worker -> worker.hangs = on);
    }

    void cancel(Profile profile) {
        workers.stream().filter(worker -> worker.profile.equals(profile)).forEach(SharingWorker::cancel);
        invariants.changed();
    }

    void publishBurst(int jobs) {
        burst = jobs;
    }

    /** Ends the connections to a node that is about to stop. */
    void leave(SimulatedNode node) {
        workers.stream().filter(worker -> worker.node == node).forEach(SharedRingClient::hangUp);
        receivers.leave(node);
        if (hasPublisher() && publisher.node == node) {
            publisher.hangUp();
        }
    }

    // Time.

    /** Lets the clients and the operator do what is due, and checks the invariants. */
    void step() {
        followNodes();
        sendCommands();
        boolean isDeclared = followRing();
        if (hasPublisher()) {
            publisher.listen();
        }
        workers.forEach(SharedRingClient::listen);
        if (workers.removeIf(this::hasEnded)) {
            invariants.workerLeft();
        }
        if (workers.size() < wanted.size() || !workers.stream().allMatch(SharingWorker::hasAllSubscriptions)) {
            invariants.changing();
        }
        workers.forEach(worker -> worker.takeArrivals().forEach(invariants::check));
        if (!isDeclared) {
            return;
        }
        if (isPublishing) {
            invariants.checkProgress();
            invariants.checkShares(weights, changes.isSpread());
            changes.step();
            connectWorkers();
            publish();
        }
        workers.forEach(SharingWorker::work);
    }

    private void followNodes() {
        List<SimulatedNode> now = host.accepting();
        if (!now.equals(accepting)) {
            accepting.stream().filter(node -> !now.contains(node)).forEach(this::leave);
            acceptingMillis = accepting.isEmpty() && ringEpoch < 0 ? -FAILOVER_MILLIS : host.nowMillis();
            accepting = now;
        }
        // The story may have let time pass without its clients.
        boolean haveClientsStalled = host.nowMillis() - stepMillis > host.reactionMillis();
        stepMillis = host.nowMillis();
        if (haveClientsStalled
                || !host.isCalm()
                || now.isEmpty()
                || host.nowMillis() < acceptingMillis + FAILOVER_MILLIS) {
            invariants.inTrouble();
        }
    }

    private void sendCommands() {
        if (request != null && (request.answer.isDone() || !accepting.contains(request.node))) {
            if (request.answer.isDone() && !request.answer.isCompletedExceptionally()) {
                commands.remove();
                invariants.changed();
            } else {
                host.trace("the shared ring's command has failed: " + request.answer);
                requestMillis = host.nowMillis() + 1_000;
            }
            request = null;
        }
        if (commands.isEmpty()) {
            return;
        }
        invariants.changing();
        if (request == null && !accepting.isEmpty() && host.nowMillis() >= requestMillis) {
            SimulatedNode node = dice.pick(accepting);
            Command command = commands.element().apply(node);
            host.trace("the shared ring's operator asks " + command);
            request = new Request(node, node.broker().commands().administer(List.of(command)));
        }
    }

    /** Reads what an operator can: the ring, its waits and its queues' leaders. Returns whether the ring has queues. */
    private boolean followRing() {
        long epochs = 0;
        for (SimulatedNode node : accepting) {
            VirtualHost vhost = node.vhost();
            if (vhost.exchange(NAME) == null) {
                continue;
            }
            ConsistentHashRouter ring = Rings.require(vhost, NAME);
            if (ring.state().epoch() > ringEpoch) {
                read(ring);
            }
            if (!vhost.retirements().of(NAME).isEmpty()) {
                invariants.retiring();
            } else if (ring.state().epoch() < ringEpoch
                    || !vhost.ringWaits().of(NAME).isEmpty()) {
                invariants.ringWaits();
                invariants.changing();
            }
            for (String name : queues) {
                QueueRecord queue = vhost.queue(name);
                epochs += queue == null ? 0 : WorkNodes.leaderEpoch(queue);
            }
        }
        if (epochs != leaderEpochs) {
            leaderEpochs = epochs;
            invariants.leaderChanged();
        }
        return !weights.isEmpty();
    }

    private void read(ConsistentHashRouter ring) {
        ringEpoch = ring.state().epoch();
        weights = new TreeMap<>();
        ring.state()
                .weights()
                .forEach((member, weight) -> weights.put(member.destination().name(), weight));
        keys.clear();
        for (int number = 0; keys.size() < weights.size(); number++) {
            String key = "k" + number;
            RingMember member = ring.state().destinationOf(ring.hash(key.getBytes(UTF_8)));
            keys.putIfAbsent(member.destination().name(), key);
        }
        invariants.ringWaits();
        invariants.changing();
    }

    private boolean hasEnded(SharingWorker worker) {
        if (!worker.isOpen()) {
            host.trace(worker + " has left");
            wanted.computeIfPresent(worker.profile, (profile, before) -> host.nowMillis() + dice.below(3_000));
        }
        return !worker.isOpen();
    }

    private void connectWorkers() {
        if (workers.size() == wanted.size() || accepting.isEmpty()) {
            return;
        }
        wanted.forEach((profile, startMillis) -> {
            if (host.nowMillis() >= startMillis
                    && workers.stream().noneMatch(worker -> worker.profile.equals(profile))) {
                workers.add(new SharingWorker(host, dice.pick(accepting), profile, ledger));
                host.trace(workers.get(workers.size() - 1) + " connects as " + profile);
                invariants.changed();
            }
        });
    }

    private boolean hasPublisher() {
        return publisher != null && publisher.isOpen();
    }

    /** A node that has not learned of the first weights would confirm a job as unroutable. */
    private static boolean knowsQueues(VirtualHost vhost) {
        return vhost.exchange(NAME) != null
                && Rings.require(vhost, NAME).state().bucketCount() > 0;
    }

    private void publish() {
        if (!hasPublisher() && !accepting.isEmpty()) {
            publisher = new SharedRingPublisher(host, dice.pick(accepting), ledger);
        }
        if (!hasPublisher() || !knowsQueues(publisher.node.vhost())) {
            return;
        }
        for (; burst > 0 && publisher.hasRoom(); burst--) {
            String queue = List.copyOf(keys.keySet()).get(burst % keys.size());
            publisher.publish(keys.get(queue), queue);
        }
        if (host.nowMillis() >= publishMillis) {
            publishMillis = host.nowMillis() + PUBLISH_MILLIS;
            String queue = List.copyOf(keys.keySet()).get(rounds++ % keys.size());
            if (ledger.waitingIn(queue) < MAX_WAITING) {
                publisher.publish(keys.get(queue), queue);
                publisher.publish(keys.get(queue), queue);
            }
        }
    }

    // What the story does.

    /** Begins no further change until {@link #resumeChanges}, and returns true once the ring has settled. */
    boolean comesToRest() {
        changes.suspend(true);
        return changes.isIdle() && invariants.isSettled();
    }

    boolean hasMetEveryChange() {
        return changes.hasBegunEveryKind();
    }

    void resumeChanges() {
        changes.suspend(false);
    }

    /** If this node has no worker, its failure must move no queue. */
    SimulatedNode nodeWithFewestWorkers() {
        return Collections.min(
                accepting,
                Comparator.comparingLong(node ->
                        workers.stream().filter(worker -> worker.node == node).count()));
    }

    /** Lets the ring come to rest, and then stops publishing. Returns true once the workers have processed all jobs. */
    boolean hasFinished() {
        isPublishing = isPublishing && !comesToRest();
        return !isPublishing
                && (!hasPublisher() || publisher.isAnswered())
                && ledger.missing().isEmpty();
    }

    /** Ends all its connections. */
    void close() {
        accepting.forEach(this::leave);
    }

    void checkOrder() {
        assertThat(accepting.get(0).vhost().ringWaits().lostOrders(NAME))
                .as("why the shared ring gave up order")
                .isEmpty();
        counts.add("pairs in order on a shared ring", ledger.checkOrder());
    }

    @Override
    public String toString() {
        return "shared ring " + weights + ", workers " + workers + ", " + invariants + ", missing: "
                + ledger.missing().stream().limit(5).toList();
    }
}
