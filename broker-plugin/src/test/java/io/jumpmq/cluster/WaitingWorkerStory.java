package io.jumpmq.cluster;

import static io.jumpmq.cluster.PartlyMovedRing.NOTHING;
import static io.jumpmq.cluster.PartlyMovedRing.SINGLE_ACTIVE;
import static io.jumpmq.cluster.PartlyMovedRing.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Story;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Queue b gains keys from two queues that run long jobs. Its worker has twice the capacity that it needs, and restarts now and
 * then, as does the node. At some time, the worker unbinds b, and deletes it as soon as it looks empty. Every confirmed message
 * must be processed, whatever TTL the queue has, and the deletion must succeed in the end.
 */
final class WaitingWorkerStory extends Story {
    static final String REFUSALS = "refused deletions";
    static final String LATE = "messages that were processed after their TTL";
    static final String CRASHES = "crashes";

    private static final int STEP_MILLIS = 250;
    private static final int MAX_JOB_STEPS = 160;

    /** The worker takes its queue for empty if it gets nothing for this long. */
    private static final int IDLE_STEPS = 3;

    private final Dice dice = new Dice(random);
    private final PartlyMovedRing ring = new PartlyMovedRing() {};
    private final long ttlMillis = dice.oneIn(3) ? Integer.MAX_VALUE : dice.between(3_000, 8_000);
    private final boolean polls = dice.oneIn(3);
    private final int prefetch = dice.pick(List.of(0, 1, 10));

    /** By old queue, the step at which its job ends, and its consumer. */
    private final Map<String, Integer> jobEnds = new TreeMap<>();

    private final Map<String, RingClient> jobs = new TreeMap<>();
    private final List<RingClient> publishers = new ArrayList<>();

    /** A body is the time of its publication. */
    private final Set<String> processed = new HashSet<>();

    private RingClient worker;
    private boolean isPublishing = true;
    private int steps;
    private int idleSteps;

    WaitingWorkerStory(long seed) {
        super(seed);
    }

    @Override
    protected void run() throws IOException {
        startWaits();
        for (int unbindStep = dice.between(1, 2 * MAX_JOB_STEPS); steps < unbindStep; ) {
            work();
        }
        note("b is unbound");
        isPublishing = false;
        ring.command(RingCatalogCommands.setWeights(List.of("b"), queue -> 0));
        while (ring.node.vhost().queue("b") != null) {
            assertThat(steps).as("the steps until b is deleted").isLessThan(6 * MAX_JOB_STEPS);
            work();
            if (idleSteps >= IDLE_STEPS) {
                tryToDelete();
            }
        }
        assertThat(publishers.stream().flatMap(publisher -> publisher.confirmed.values().stream()))
                .filteredOn(body -> !processed.contains(body))
                .as("the lost messages")
                .isEmpty();
    }

    private void startWaits() throws IOException {
        Map<String, Object> ofB = with(dice.pick(SimulatedRing.kinds()), Map.of("x-message-ttl", ttlMillis));
        note("b has " + ofB + (polls ? ", and a poller" : ", and a prefetch limit of " + prefetch));
        ring.declare(NOTHING, dice.oneIn(3) ? NOTHING : SINGLE_ACTIVE, ofB);
        for (String old : List.of("a", "c")) {
            jobEnds.put(old, dice.between(1, MAX_JOB_STEPS));
            ring.publish(old, "b", "long job");
        }
        connectAll();
        ring.changeRing();
    }

    private void connectAll() {
        publishers.add(ring.connect());
        jobEnds.keySet().forEach(old -> jobs.put(old, ring.consume(old, 1)));
        startWorker();
    }

    private void startWorker() {
        worker = polls ? ring.connect() : ring.connect().consume("b", prefetch);
        idleSteps = 0;
    }

    private void work() throws IOException {
        if (polls && worker.held().isEmpty()) {
            worker.get("b");
        }
        step();
        idleSteps = worker.held().isEmpty() ? idleSteps + 1 : 0;
        processOne();
        if (dice.oneIn(150)) {
            note("the node crashes");
            counts.add(CRASHES);
            ring.crash();
            connectAll();
        } else if (dice.oneIn(40)) {
            note("the worker restarts");
            worker.close();
            pause();
            startWorker();
        }
    }

    private void processOne() {
        if (!worker.held().isEmpty()) {
            String body = worker.ack();
            processed.add(body);
            counts.add(LATE, ring.node.nowMillis() - Long.parseLong(body) > ttlMillis ? 1 : 0);
        }
    }

    /** A consumer deletes its queue at once, after a cancel, or from a script after it has closed its connection. */
    private void tryToDelete() {
        if (!polls && dice.oneIn(2)) {
            note("the worker cancels, and finishes its buffer");
            worker.cancel();
            step();
            while (!worker.held().isEmpty()) {
                processOne();
                step();
            }
        } else if (dice.oneIn(2)) {
            note("the worker stops");
            worker.close();
        }
        pause();
        note("b is to be deleted");
        ring.connect().delete("b");
        step();
        worker.close();
        if (ring.node.vhost().queue("b") != null) {
            counts.add(REFUSALS);
            startWorker();
        }
    }

    private void pause() {
        for (int left = dice.below(3); left > 0; left--) {
            step();
        }
    }

    private void step() {
        if (++steps % 2 == 0 && isPublishing) {
            String key = ring.keys(dice.pick(List.of("a", "b", "c")), "b", 1).get(0);
            publishers.get(publishers.size() - 1).publish(key, Long.toString(ring.node.nowMillis()));
        }
        jobs.forEach((old, consumer) -> {
            if (steps >= jobEnds.get(old) && !consumer.held().isEmpty()) {
                note("the job of " + old + " ends");
                consumer.ack();
            }
        });
        ring.run(STEP_MILLIS);
    }

    private void note(String event) {
        trace(steps * STEP_MILLIS + " ms: " + event);
    }
}
