package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.cluster.QueueClient.Delivery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What the clients of surviving nodes notice when a queue's leader changes. */
class FailoverClientsTest extends ReplicationScenario {
    @Test
    void unansweredPublishesAreResentWithoutDuplicates() throws IOException {
        start(3);
        QueueClient publisher = cluster.connect(otherFollower, queue);
        faults.stallDisk(leader);
        List<String> names = new ArrayList<>(publisher.publish(3));
        cluster.await(
                "the followers have them",
                () -> cluster.flushed(queue, follower).size() == 3);
        faults.crash(leader);
        names.addAll(publisher.publish(3));
        awaitConfirms(publisher);
        assertThat(cluster.flushed(queue, follower)).containsExactlyElementsOf(names);
    }

    @Test
    void aResendAfterAPauseDoesNotMakeTheNewLeaderReadTheBacklog() throws IOException {
        start(3);
        QueueClient rare = cluster.connect(otherFollower, queue);
        rare.publish(1);
        awaitConfirms(rare);
        cluster.run(300);
        publish(leader, 200);
        cluster.run(1_500);
        faults.pause(leader);
        rare.publish(1);
        awaitConfirms(rare);
        assertThat(cluster.leader(queue)).isSameAs(follower);
        assertThat(follower.store().messages().figures().messages().read()).isLessThan(200);
    }

    @Test
    void aDeliveryHeldAcrossABrokenLaneAndAFailoverRaisesTheDeliveryCountOnce() throws IOException {
        start(5, Map.of("x-delivery-limit", 1));
        publish(leader, 1);
        ClusteredNode bystander = bystanders().get(1);
        QueueClient consumer = hold(bystander, 1);
        faults.cut(bystander, leader);
        faults.breakLanes(bystander, leader);
        cluster.run(1_500);
        faults.crash(leader);
        awaitFailover();
        cluster.run(1_500);
        consumer.requeue(consumer.held().get(0));
        cluster.await("the redelivery", 1_000, () -> consumer.deliveries.size() == 2);
        assertThat(stored(follower)).allMatch(message -> message.deliveryCount() <= 1);
        consumer.ackAll();
        cluster.run(100);
    }

    @Test
    void survivingConsumersKeepTheirDeliveriesAndOtherMessagesAreFlaggedRedelivered() throws IOException {
        start(5);
        List<String> names = publish(leader, 6);
        QueueClient keeper = hold(bystanders().get(1), 2);
        hold(leader, 2);
        QueueClient other = hold(follower, 1);
        faults.crash(leader);
        awaitFailover();
        QueueClient late = hold(follower, 3);
        assertThat(late.received()).containsExactly(names.get(2), names.get(3), names.get(5));
        assertThat(late.deliveries).allMatch(Delivery::redelivered);
        cluster.run(300);
        assertThat(stored(follower)).allMatch(message -> message.deliveryCount() == 0);
        keeper.ackAll();
        other.ackAll();
        cluster.await("the deletions", () -> cluster.flushed(queue, follower).size() == 3);
        String next = publish(follower, 1).get(0);
        cluster.await("a delivery", () -> keeper.holding(next) != null || other.holding(next) != null);
    }

    @Test
    void anAcknowledgementThatTheOldLeaderMissedIsRepeated() throws IOException {
        start(3);
        publish(leader, 2);
        QueueClient consumer = hold(otherFollower, 2);
        faults.pause(leader);
        consumer.ackAll();
        cluster.run(100);
        faults.crash(leader);
        cluster.await(
                "the deletions", 5_000, () -> cluster.flushed(queue, follower).isEmpty());
        assertThat(consumer.deliveries).hasSize(2);
    }

    @Test
    void theSingleActiveConsumerStaysActive() throws IOException {
        start(3, Map.of("x-single-active-consumer", true));
        publish(leader, 1);
        QueueClient active = hold(otherFollower, 1);
        active.ackAll();
        QueueClient waiting = cluster.connect(follower, queue).consume(10);
        cluster.await("the subscription", waiting::isAnswered);
        faults.crash(leader);
        String next = publish(follower, 1).get(0);
        cluster.await("the delivery", 5_000, () -> active.holding(next) != null);
        assertThat(waiting.deliveries).isEmpty();
    }

    @Test
    void aDeliveryCountSurvivesAFailover() throws IOException {
        start(3);
        publish(leader, 1);
        QueueClient consumer = hold(leader, 1);
        for (int i = 0; i < 3; i++) {
            consumer.requeue(consumer.held().get(0));
            cluster.run(300);
        }
        faults.crash(leader);
        assertThat(hold(follower, 1).deliveries.get(0).count()).isGreaterThanOrEqualTo(3);
        assertThat(stored(follower).get(0).deliveryCount()).isEqualTo(3);
    }

    @Test
    void aFailoverFlagsReadyMessagesAsRedeliveredWithoutRaisingTheirDeliveryCount() throws IOException {
        start(3);
        publish(leader, 1);
        faults.crash(leader);
        QueueClient.Delivery delivery = hold(follower, 1).deliveries.get(0);
        assertThat(delivery.redelivered()).isTrue();
        assertThat(delivery.count()).isZero();
    }

    @Test
    void aLeaderTransferWaitsForDeadLettersInFlight() throws IOException {
        start(3, Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
        QueueHistory dead = cluster.declare(otherFollower, "dead", Map.of("x-queue-type", "quorum"));
        publish(leader, 1);
        QueueClient consumer = hold(leader, 1);
        otherFollower.broker().stallDisk(1_700); // Outlasts a new leader's wait for resumptions.
        consumer.reject(consumer.held().get(0));
        handOver(follower);
        cluster.run(3_000);
        long storeId = dead.set().replicaOn(otherFollower.id()).storeId();
        assertThat(otherFollower.disks().flushed().of(storeId)).hasSize(1);
    }

    @Test
    void aLeaderTransferMarksNoMessageAsRedelivered() throws IOException {
        start(3);
        List<String> names = publish(leader, 4);
        QueueClient consumer = hold(leader, 2);
        handOver(follower);
        consumer.ackAll();
        cluster.await("the rest", () -> consumer.deliveries.size() == 4);
        assertThat(consumer.received()).isEqualTo(names);
        assertThat(consumer.deliveries).noneMatch(Delivery::redelivered);
    }

    @Test
    void clientsGiveUpAfterThirtySecondsWithoutALeader() throws IOException {
        start(5);
        ClusteredNode bystander = bystanders().get(0);
        QueueClient consumer = cluster.connect(bystander, queue).consume(1);
        cluster.await("the subscription", consumer::isAnswered);
        List.of(leader, follower, otherFollower).forEach(faults::crash);
        QueueClient publisher = send(bystander);
        assertThat(millisUntil("the nack", publisher::isAnswered)).isBetween(30_000L, 33_000L);
        assertThat(publisher.nacked).hasSize(1);
        cluster.await("the cancellation", 3_000, () -> !consumer.isOpen());
    }

    /**
     * The queue's node restarts while it is cut off. So the catalog commits the queue's move before it learns of that
     * restart, and the node accepts a transient message meanwhile.
     */
    @Test
    void aMoveThatIsCommittedBeforeARestartIsRecordedKeepsTransientMessages() throws IOException {
        cluster.start(3, node -> {});
        ClusteredNode first = cluster.nodes().get(0);
        leader = cluster.nodes().get(1);
        follower = cluster.nodes().get(2);
        queue = cluster.declare(leader, "q", Map.of());
        faults.crash(leader);
        faults.isolate(leader);
        faults.start(leader);
        cluster.command(first, new Command.MoveQueue(VHOST, queue.name, follower.id()));
        QueueClient publisher = cluster.connect(leader, queue);
        String name = publisher.publish(0, false);
        awaitConfirms(publisher);
        faults.healNetwork();
        cluster.await("the move", () -> cluster.leader(queue) == follower);
        assertThat(hold(follower, 1).received()).containsExactly(name);
    }

    @Test
    void aClassicQueueMovesWithItsTransientMessagesAndConsumers() throws IOException {
        cluster.start(3, node -> {});
        leader = cluster.nodes().get(0);
        follower = cluster.nodes().get(1);
        queue = cluster.declare(leader, "q", Map.of());
        QueueClient publisher = cluster.connect(cluster.nodes().get(2), queue);
        List<String> names = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            names.add(publisher.publish(0, i % 2 == 0));
        }
        QueueClient consumer = hold(leader, 2);
        cluster.command(leader, new Command.MoveQueue(VHOST, queue.name, follower.id()));
        cluster.await("the move", () -> cluster.leader(queue) == follower && cluster.isSettled(queue));
        cluster.await("all messages", () -> {
            consumer.ackAll();
            return consumer.deliveries.size() == names.size();
        });
        assertThat(consumer.received()).isEqualTo(names);
        assertThat(consumer.deliveries).noneMatch(Delivery::redelivered);
        assertThat(queue.replicas()).hasSize(1);
    }
}
