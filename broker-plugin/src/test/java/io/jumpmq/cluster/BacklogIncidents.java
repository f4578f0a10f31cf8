package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingOperator.QUEUES;
import static io.jumpmq.cluster.WorkQueue.STANDARD;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Collections;
import java.util.List;

/**
 * The incidents of a {@link KeyedWorkStory} in which the {@link StandardQueue} has a backlog although nothing fails and its
 * consumers are healthy. The list of problems must name the true cause, also after a change of the queue's leader.
 */
final class BacklogIncidents {
    enum Kind {
        RING_WAIT,
        HOT_KEY,
        NO_KEY
    }

    /** One consumer needs several seconds for these. */
    private static final int MESSAGES_OF_ONE_KEY = 300;

    private final Dice dice;
    private final WorkNodes nodes;
    private final WorkClients clients;
    private final StandardQueue standard;

    BacklogIncidents(WorkContext context, WorkClients clients, StandardQueue standard) {
        this.dice = context.dice();
        this.nodes = context.nodes();
        this.clients = clients;
        this.standard = standard;
    }

    void strike(Kind kind) throws IOException {
        ClusteredNode node = standard.begin(kind);
        List<Job> backlog = switch (kind) {
            case RING_WAIT -> waitForRing(node);
            case HOT_KEY -> publishToOneKey(node, "h1", "hot_key", "no_key");
            case NO_KEY -> publishToOneKey(node, STANDARD, "no_key", "hot_key");
        };
        standard.awaitProcessed(backlog, kind + " without a loss");
    }

    /** The queue gains the keys of one whose consumers have stopped. A timeout or a TTL may end its wait at any time. */
    private List<Job> waitForRing(ClusteredNode node) throws IOException {
        String slow =
                dice.pick(QUEUES.stream().filter(name -> !name.equals(STANDARD)).toList());
        nodes.insist(node, RingCatalogCommands.moveTo(QUEUES, slow));
        clients.slowDown(slow);
        clients.publish(node, RingClient.RING, dice.pick(StandardQueue.KEYS), Job.Fate.HEALTHY);
        clients.await("the publish is answered", clients::areAnswered);
        nodes.insist(node, RingCatalogCommands.moveTo(QUEUES, STANDARD));
        List<Job> held = standard.publishToEachKey(node);
        standard.awaitProblem("ring_wait", null, () -> !nodes.hasRingWaits());
        standard.replaceLeader(Kind.RING_WAIT);
        standard.awaitProblem("ring_wait", null, () -> !nodes.hasRingWaits());
        clients.recover();
        return held;
    }

    private List<Job> publishToOneKey(ClusteredNode node, String key, String problem, String wrongProblem)
            throws IOException {
        standard.await("the verdict on an earlier backlog has ended", () -> !standard.reports(wrongProblem, null));
        List<Job> backlog = standard.publish(node, Collections.nCopies(MESSAGES_OF_ONE_KEY, key));
        if (dice.oneIn(2)) {
            standard.replaceLeader("the backlog of one key");
        }
        standard.awaitProblem(problem, null, () -> {
            assertThat(standard.reports(wrongProblem, null))
                    .as("the backlog of the key '%s' is reported as %s", key, wrongProblem)
                    .isFalse();
            return standard.areProcessed(backlog);
        });
        return backlog;
    }
}
