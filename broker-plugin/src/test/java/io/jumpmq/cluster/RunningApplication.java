package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.cluster.OrdinaryApplication.Provisioning;
import io.jumpmq.cluster.OrdinaryApplication.Topology;
import io.jumpmq.simulation.EventCounts;
import io.jumpmq.simulation.SimulatedNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An {@link OrdinaryApplication} during a {@link GoodDayStory}: its clients, what restarts them, and the ledger of its messages. */
final class RunningApplication {
    private static final int WORKERS = ApplicationObjects.SHARDS;
    private static final int KEYS_PER_WORKER = 200;

    /** The place of one worker. Its supervisor starts a new process some seconds after one has ended. */
    private static final class Place {
        final List<String> queues;

        @Nullable OrdinaryWorker worker;

        long startMillis;
        boolean isWanted = true;
        boolean awaitsDeployment;

        Place(List<String> queues) {
            this.queues = queues;
        }
    }

    final OrdinaryApplication row;
    final ApplicationObjects objects;

    final GoodDayWaits waits;

    /** Whether its queues have been told how long messages wait. */
    boolean hasStated;

    private final GoodDayNodes nodes;
    private final Dice dice;
    private final List<Place> places = new ArrayList<>();
    private final List<List<String>> keysByWorker = new ArrayList<>();
    private @Nullable OrdinaryPublisher publisher;
    private long digest;
    private int rounds;
    private long publishMillis;
    private boolean isSuspended;
    private boolean isEnding;
    private boolean isRingChanging;

    /** The unfinished messages that were published while the ring was changing. */
    private final Set<String> mayHaveWaited = new HashSet<>();

    // The ledger.
    private final Map<String, Long> confirmedMillis = new HashMap<>();
    private final Set<String> done = new HashSet<>();

    /** The first example of each kind of violation. */
    private final Map<String, String> violations = new LinkedHashMap<>();

    RunningApplication(
            OrdinaryApplication row, ApplicationObjects objects, GoodDayNodes nodes, Dice dice, EventCounts counts) {
        this.row = row;
        this.objects = objects;
        this.nodes = nodes;
        this.dice = dice;
        this.waits = new GoodDayWaits(this, nodes, counts);
        List<String> queues = objects.workQueues();
        for (int i = 0; i < WORKERS; i++) {
            places.add(new Place(objects.areQueuesShared() ? queues : List.of(queues.get(i % queues.size()))));
        }
    }

    /** All its declarations, for its first day. */
    List<Method> declarations() {
        List<Method> all = declarationsFor(objects.workQueues());
        if (row.topology == Topology.DEVICE_QUEUES) {
            all.addAll(objects.ofDevices());
        }
        return all;
    }

    private List<Method> declarationsFor(List<String> queues) {
        List<Method> methods = new ArrayList<>(objects.shared());
        queues.forEach(queue -> methods.addAll(objects.ofWorker(queue)));
        return methods;
    }

    private List<Method> declarationsOfClient(List<String> queues) {
        return row.provisioning == Provisioning.CLIENTS ? declarationsFor(queues) : List.of();
    }

    /** Notes the ring as it is, and chooses keys that give each of its queues the same load. */
    void begin() {
        ConsistentHashRouter ring = objects.hasRing() ? ringOn(nodes.node(0)) : null;
        digest = ring == null ? 0 : Rings.digest(ring.state());
        for (Place place : places) {
            String queue = objects.workQueues()
                    .get(places.indexOf(place) % objects.workQueues().size());
            keysByWorker.add(IntStream.iterate(places.indexOf(place), number -> number + WORKERS)
                    .mapToObj(number -> "k" + number)
                    .filter(key -> ring == null
                            || ring.destinationOf(ring.hash(key.getBytes(UTF_8)), 0)
                                    .name()
                                    .startsWith(queue))
                    .limit(KEYS_PER_WORKER)
                    .toList());
        }
    }

    private ConsistentHashRouter ringOn(SimulatedNode node) {
        return Rings.require(node.vhost(), objects.distributor());
    }

    // The clients.

    SimulatedNode anyNode() {
        return dice.pick(nodes.running());
    }

    int nextConnectionId() {
        return nodes.nextConnectionId();
    }

    void step() {
        if (isSuspended) {
            return;
        }
        long nowMillis = nodes.nowMillis();
        if (publisher == null || !publisher.isOpen()) {
            publisher = new OrdinaryPublisher(this, declarationsOfClient(List.of()));
        }
        publisher.step(nowMillis);
        if (isRingChanging) {
            waits.check();
        }
        places.forEach(place -> supervise(place, nowMillis));
        if (objects.spread != null) {
            checkOneWorkerForEachQueue();
        }
        if (places.stream().allMatch(place -> place.worker != null || !place.isWanted)) {
            places.stream().filter(place -> place.awaitsDeployment).findFirst().ifPresent(this::stopWorker);
        }
    }

    private void supervise(Place place, long nowMillis) {
        boolean isDue = place.isWanted && (isEnding || nowMillis % row.cycleMillis >= row.cycleMillis - row.runMillis);
        if (place.worker == null) {
            if (isDue && nowMillis >= place.startMillis) {
                place.worker = new OrdinaryWorker(this, declarationsOfClient(place.queues), place.queues);
            }
        } else if (!place.worker.isOpen()) {
            place.worker = null;
            place.awaitsDeployment = false;
            place.startMillis = nowMillis + dice.between(2, 40) * 1_000L;
        } else {
            if (!isDue) {
                place.worker.stop();
            }
            place.worker.step(nowMillis);
        }
    }

    private void stopWorker(Place place) {
        if (place.worker != null) {
            place.worker.stop();
        }
    }

    void publishFrom(long millis) {
        publishMillis = millis;
    }

    /** The keys of the messages that the publisher must send now. */
    List<String> dueKeys(long nowMillis) {
        List<String> keys = new ArrayList<>();
        if (nowMillis >= publishMillis && !isEnding) {
            publishMillis = nowMillis + row.intervalMillis;
            for (int i = 0; i < row.burst; i++) {
                int round = rounds++;
                keysByWorker.forEach(own -> keys.add(own.get(round % KEYS_PER_WORKER)));
            }
        }
        return keys;
    }

    Stream<OrdinaryWorker> workers() {
        return places.stream().flatMap(place -> Stream.ofNullable(place.worker)).filter(OrdinaryClient::isOpen);
    }

    // What operators do.

    void deployAllAtOnce() {
        places.forEach(this::stopWorker);
    }

    void deployOneByOne() {
        places.forEach(place -> place.awaitsDeployment = place.worker != null);
    }

    /** Adds a worker, or removes it again. A ring's plain queue keeps its one consumer, unless it has a single active one. */
    void scale() {
        if (places.size() > WORKERS) {
            places.get(WORKERS).isWanted ^= true;
        } else if (!objects.queues.isPlainRing() || objects.areQueuesShared()) {
            places.add(new Place(places.get(0).queues));
        }
    }

    /** Gives the ring's first destination another weight, as a worker does that is deployed with another setting. */
    void changeWeight(int weight) {
        if (publisher != null && objects.hasRing()) {
            isRingChanging = true;
            publisher.send(objects.bindingOf(objects.workQueues().get(0), weight));
        }
    }

    /** Takes the ring as it is now for the one that must stay. */
    void endChanges() {
        if (isRingChanging) {
            isRingChanging = false;
            digest = Rings.digest(ringOn(nodes.node(0)).state());
            waits.clear();
        }
    }

    /** Ends the connections to a node that is about to stop. Unless its queues are elsewhere too, it waits for that node. */
    void leave(SimulatedNode node) {
        isSuspended = nodes.size() == 1 || !objects.isReplicated();
        Stream.concat(workers(), Stream.ofNullable(publisher))
                .filter(client -> isSuspended || client.node == node)
                .forEach(OrdinaryClient::hangUp);
    }

    void resume() {
        isSuspended = false;
    }

    /** Stops publishing, and lets the workers run whatever the time of day. */
    void endDay() {
        isEnding = true;
    }

    // The ledger and the checks.

    void publishing(String key, String message) {
        if (isRingChanging) {
            waits.published(key, message);
            mayHaveWaited.add(message);
        }
    }

    void confirmed(String message) {
        if (!done.contains(message)) {
            confirmedMillis.put(message, nodes.nowMillis());
        }
    }

    /** Notes that a worker has stored a message. */
    void stored(String message) {
        done.add(message);
        Long sinceMillis = confirmedMillis.remove(message);
        // A moved key may spend the expected time in its old queue, and then in its new one.
        long limitMillis = (mayHaveWaited.remove(message) ? 2 : 1) * row.expectedWaitMillis;
        if (sinceMillis != null && isLeftAlone() && nodes.nowMillis() - sinceMillis > limitMillis) {
            violated("the table understates the wait", message + " took " + (nodes.nowMillis() - sinceMillis) + " ms");
        }
    }

    /** Whether it has stated its wait from the start, so that no advice has interrupted its workers. */
    private boolean isLeftAlone() {
        return hasStated && objects.statement != ApplicationObjects.Statement.WHEN_ADVISED;
    }

    boolean isDrained() {
        return confirmedMillis.isEmpty();
    }

    /** Notes a message that a person has found in the dead-letter queue. */
    void readDeadLetter(String message) {
        done.add(message);
        confirmedMillis.remove(message);
    }

    private void checkOneWorkerForEachQueue() {
        Map<String, OrdinaryWorker> holders = new HashMap<>();
        workers()
                .filter(worker -> !worker.isClosing())
                .flatMap(OrdinaryWorker::held)
                .forEach(held -> {
                    if (holders.computeIfAbsent(held.queue, queue -> held.worker) != held.worker) {
                        violated("two workers hold deliveries of one queue", held.queue);
                    }
                });
    }

    void checkRing() {
        for (SimulatedNode node : objects.hasRing() ? nodes.running() : List.<SimulatedNode>of()) {
            if (node.vhost().exchange(objects.distributor()) == null) {
                violated("keys have moved", "the ring is gone");
            } else if (!isRingChanging && Rings.digest(ringOn(node).state()) != digest) {
                violated("keys have moved", "the ring is now " + ringOn(node).state());
            }
        }
    }

    void checkLedger() {
        if (done.isEmpty()) {
            violated("the application has not run", "no message is done");
        } else if (!confirmedMillis.isEmpty()) {
            violated(
                    "confirmed messages are lost",
                    confirmedMillis.size() + " of " + (done.size() + confirmedMillis.size()));
        }
    }

    void violated(String kind, String example) {
        violations.putIfAbsent(kind, "after " + nodes.nowMillis() / 1_000 + " s: " + example);
    }

    List<String> violations() {
        return violations.entrySet().stream()
                .map(one -> this + ": " + one.getKey() + ", " + one.getValue())
                .toList();
    }

    @Override
    public String toString() {
        return "'" + row.name + "' on " + objects.queues + ", stated: " + objects.statement
                + (objects.spread == null ? "" : ", spread by " + objects.spread);
    }
}
