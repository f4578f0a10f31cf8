package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.CapturedLog;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a node leads its former queues again once it has been available for a while. */
@Tag("slow")
class LeaderReturnTest extends ReplicationScenario {

    /** Pauses the first leader until it is replaced, although it is healthy. */
    private void failOverFalsely() {
        faults.pause(leader);
        awaitFailover();
        faults.resume(leader);
    }

    private long millisUntilReturn() {
        return millisUntil("the return", () -> cluster.leader(queue) == leader);
    }

    @Test
    void aRestartedNodeLeadsAgainWhileClientsGoOn() throws IOException {
        start(3);
        faults.crash(leader);
        awaitFailover();
        faults.start(leader);
        cluster.run(28_000);
        assertThat(cluster.leader(queue)).isNotSameAs(leader);

        QueueClient publisher = cluster.connect(otherFollower, queue);
        QueueClient consumer = cluster.connect(follower, queue).consume(0);
        List<String> published = new ArrayList<>();
        cluster.await("the return", 10_000, () -> {
            published.addAll(publisher.publish(1));
            consumer.ackAll();
            return cluster.leader(queue) == leader;
        });
        published.addAll(publisher.publish(5));
        awaitConfirms(publisher);
        cluster.run(1_000);

        assertThat(consumer.received()).isEqualTo(published);
        assertThat(queue.set().preferred()).isNull();
    }

    @Test
    void aNodeThatFailsAgainWaitsTwiceAsLongToLeadAgain() throws IOException {
        start(3);

        failOverFalsely();
        assertThat(millisUntilReturn()).isBetween(30_000L, 35_000L);

        failOverFalsely();
        assertThat(millisUntilReturn()).isBetween(60_000L, 65_000L);
    }

    @Test
    void aNodeThatKeepsFailingDoesNotLeadAgain() throws IOException {
        start(3);
        failOverFalsely();
        long epoch = queue.set().epoch();

        for (int i = 0; i < 2; i++) {
            cluster.run(20_000);
            faults.pause(leader);
            cluster.run(3_000);
            faults.resume(leader);
        }

        assertThat(queue.set().epoch()).isEqualTo(epoch);
    }

    @Test
    void aLeaderThatAnOperatorHasChosenStays() throws IOException {
        start(3);
        failOverFalsely();
        handOver(otherFollower);

        cluster.run(40_000);

        assertThat(cluster.leader(queue)).isSameAs(otherFollower);
    }

    @Test
    void manyQueuesReturnToTheirLeaderInBatchesWithOneLogLinePerNode() throws IOException {
        start(3);
        declareOnLeader(299);
        Catalog catalog = follower.broker().broker().catalog();
        try (CapturedLog log = new CapturedLog("jumpmq.replication")) {
            failOverFalsely();
            cluster.run(5_000);
            assertThat(log.lines())
                    .hasSize(2)
                    .allMatch(line ->
                            line.matches("INFO The leaders of 1[45]\\d queues changed from node 'n2' to node 'n.':"
                                    + " (queue '\\w+' in vhost '/',? ){3}and 1\\d\\d more"));

            int[] mostAtOnce = {0};
            cluster.await("the return", () -> {
                int atOnce = catalog.replicas().handingOver(follower.id()).size();
                mostAtOnce[0] = Math.max(mostAtOnce[0], atOnce);
                return catalog.queuesAt(leader.id()) == 300;
            });
            cluster.run(2_000);

            assertThat(mostAtOnce[0]).isBetween(1, 100);
            assertThat(log.lines()).hasSize(4);
        }
    }

    private void declareOnLeader(int queues) {
        FieldTable quorum = FieldTable.of(Map.of("x-queue-type", "quorum"));
        List<Command> commands = IntStream.range(0, queues)
                .<Command>mapToObj(i -> new Command.DeclareQueue(
                        VHOST,
                        "many" + i,
                        true,
                        false,
                        false,
                        quorum,
                        leader.broker().broker().operator()))
                .toList();
        CompletableFuture<?> answer = leader.broker().broker().commands().administer(commands);
        cluster.await("the declarations", answer::isDone);
        cluster.run(500);
    }
}
