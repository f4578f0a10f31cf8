package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.BrokerListener;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.DestinationKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One queue after another joins a ring and leaves it again. */
class RingChurnTest extends SimulatedRing {
    private static final List<String> MEMBERS =
            IntStream.range(0, 50).mapToObj(number -> "member-" + number).toList();
    private static final int VISITORS = 20;

    /** The changes by which queues of the ring have ended their waits. */
    private final List<Change> reports = new ArrayList<>();

    @BeforeEach
    void declareRing() throws IOException {
        boot();
        command(RingCatalogCommands.declareRing(node, Map.of("x-ordered", true)));
        MEMBERS.forEach(queue -> command(RingCatalogCommands.declareQueue(node, queue, Map.of())));
        command(RingCatalogCommands.setWeights(MEMBERS, queue -> 10));
        run(2_000);
        long member = node.vhost().queue(MEMBERS.get(0)).id();
        node.broker().listen(new BrokerListener() {
            @Override
            public void applied(Change change) {
                if ((change instanceof Change.WaitEnded one && one.queueId() == member)
                        || (change instanceof Change.WaitsEnded all && all.queueId() == member)) {
                    reports.add(change);
                }
            }
        });
    }

    private void join(String queue) {
        command(RingCatalogCommands.declareQueue(node, queue, Map.of()));
        command(RingCatalogCommands.bind(node, RING, DestinationKind.QUEUE, queue, "10000"));
    }

    private void visitInTurn() {
        for (int number = 0; number < VISITORS; number++) {
            join("visitor-" + number);
            delete("visitor-" + number);
        }
    }

    @Test
    void aQueueOfTheRingReportsForManyChangesAtOnce() {
        visitInTurn();
        run(1_000);

        assertThat(node.vhost().ringWaits().all()).isEmpty();
        assertThat(reports).hasSizeBetween(1, 4);
    }

    @Test
    void aKeyWaitsForItsOldestMessageThroughAllChanges() {
        publish("old");
        String owner = MEMBERS.stream()
                .filter(queue -> node.vhost().queue(queue).port().figures().ready() > 0)
                .findAny()
                .orElseThrow();
        RingClient ofOwner = consume(owner);
        visitInTurn();
        join("last");
        RingClient ofLast = consume("last");
        publish("new");
        run(2_000);
        assertThat(ofLast.held()).isEmpty();

        ack(ofOwner, "old");
        run(1_000);

        assertThat(ofLast.held()).containsExactly("new");
        assertThat(node.vhost().ringWaits().all()).isEmpty();
        assertThat(node.vhost().ringWaits().lostOrders(RING)).isEmpty();
    }
}
