package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.replica.NodeAvailability;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.RetirementProgress;
import io.jumpmq.metrics.DropReason;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The fixture of tests that watch a retirement, a redrive or a move take the messages out of the queue a. */
abstract class BacklogScenario extends SimulatedRing {
    /** Publishes messages whose routing key is the first letter of their body. */
    void publishAll(String... bodies) {
        Stream.of(bodies).forEach(body -> publisher.publish(body.substring(0, 1), body));
        run(100);
    }

    /** Consumes and acknowledges all messages that a queue delivers. */
    List<String> drain(String queue) {
        RingClient consumer = connect().consume(queue, 0);
        List<String> bodies = ackAll(consumer);
        consumer.close();
        return bodies;
    }

    /** Acknowledges deliveries until no more arrive. */
    List<String> ackAll(RingClient consumer) {
        List<String> bodies = new ArrayList<>();
        for (run(200); !consumer.held().isEmpty(); run(200)) {
            consumer.held().forEach(body -> bodies.add(consumer.ack()));
        }
        return bodies;
    }

    QueueFigures figures(String queue) {
        return node.vhost().queue(queue).port().figures();
    }

    QueueLeader leader() {
        return node.broker().queues().localQueue(node.vhost().queue("a").id());
    }

    /** Calls the queue from its own loop. */
    void onLoop(Consumer<Loop> call) {
        Loop loop = node.broker().queues().loopOf(node.vhost().queue("a"));
        loop.submit(call::accept, loop);
        run(10);
    }

    /** Tells the node that its cluster has declared it down, so that another node may lead its queues. */
    void declareDown() {
        NodeId self = node.broker().incarnation().node();
        apply(new Change.AvailabilityChanged(new NodeAvailability(1, List.of(self), List.of(), List.of())));
    }

    private void apply(Change change) {
        node.broker().commands().loop().submit(node.broker().catalog()::apply, change);
        run(10);
    }

    RetirementProgress progress() {
        return leader().retirementProgress();
    }

    /** Waits until the retirement counts as stalled, and returns the reason that it gives. */
    String obstacle() {
        for (int turn = 0; turn < 100 && progress().obstacle() == null; turn++) {
            run(100);
        }
        return progress().obstacle();
    }

    int purge() {
        List<Integer> purged = new ArrayList<>();
        onLoop(loop -> leader().purge(loop, reply -> purged.add(reply.orThrow("a"))));
        return purged.get(0);
    }

    long purgedMessages() {
        return node.broker().counters().drops().total(DropReason.PURGED);
    }

    long retiredMessages() {
        return Rings.require(node.vhost(), RING).retiredMessages().sum();
    }
}
