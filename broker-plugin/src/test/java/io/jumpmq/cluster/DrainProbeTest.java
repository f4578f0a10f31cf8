package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.DrainProbe;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.stored.Remainder;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;

/** Tests that a failover does not make a queue look drained while it still has older messages. */
class DrainProbeTest extends ReplicationScenario {
    private <R> CompletableFuture<R> ask(
            ClusteredNode node, BiFunction<DrainProbe, QueueRecord, CompletableFuture<R>> request) {
        Broker broker = node.broker().broker();
        return request.apply(
                new DrainProbe(broker),
                broker.catalog().vhost(ReplicatedCluster.VHOST).queue(queue.name));
    }

    private <R> R await(CompletableFuture<R> answer) {
        cluster.await("the answer", answer::isDone);
        return answer.join();
    }

    @Test
    void thePositionThatADrainWaitsForCoversPublishesThatAreResentToTheNextLeader() throws IOException {
        start(3);
        cluster.followers(queue).forEach(faults::stallDisk);
        faults.cut(leader, follower);
        QueueClient publisher = cluster.connect(otherFollower, queue);
        publisher.publish(3);
        cluster.run(100);
        CompletableFuture<Long> mark = ask(otherFollower, DrainProbe::mark);
        cluster.run(100);

        faults.crash(leader);
        faults.healNetwork();
        cluster.nodes().stream().filter(ClusteredNode::isUp).forEach(faults::healDisk);
        awaitFailover();
        awaitConfirms(publisher);

        Remainder left = await(ask(cluster.leader(queue), DrainProbe::remainder));
        assertThat(left.messages()).isEqualTo(3);
        assertThat(await(mark)).isGreaterThanOrEqualTo(left.next());
    }

    @Test
    void aQueueIsNotDrainedUntilTheAcknowledgementsAreSafe() throws IOException {
        start(3);
        publish(leader, 3);
        long mark = await(ask(leader, DrainProbe::mark));
        QueueClient consumer = hold(leader, 3);
        cluster.followers(queue).forEach(faults::stallDisk);
        consumer.ackAll();
        cluster.run(100);

        CompletableFuture<Remainder> left = ask(leader, DrainProbe::remainder);
        cluster.run(200);

        assertThat(left).isNotDone();
        cluster.followers(queue).forEach(faults::healDisk);
        assertThat(await(left).before(mark)).isZero();
    }
}
