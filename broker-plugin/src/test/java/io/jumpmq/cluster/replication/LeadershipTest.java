package io.jumpmq.cluster.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Unreadable;
import io.jumpmq.simulation.SimulatedNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader's log as its queue calls it. The test holds the {@link Leadership} of {@link #a} itself. */
class LeadershipTest extends ThreeReplicas {
    private Leadership leadership;

    @Override
    void begin() {
        ReplicaSet set = next().withInSync(a, b, c);
        a.apply(new Change.ReplicasChanged(SimulatedNode.VHOST, "q", set));
        leadership = new Leadership(a.shared, a.replica);
        a.run(() -> leadership.adopt(set));
        adopt(set, b, c);
    }

    private Loaded readAll() {
        CompletableFuture<Loaded> loaded = new CompletableFuture<>();
        a.run(() -> leadership.log().read(0, 10, 1_000, loaded::complete));
        assertThat(loaded).isDone();
        return loaded.join();
    }

    private static List<String> bodies(Loaded loaded) {
        return loaded.messages().stream()
                .map(stored -> new String(stored.message().body(), UTF_8))
                .toList();
    }

    @Test
    void aReadReturnsRestoredMessagesInTheirPlacesAndReportsOnlyTheLostOnes() {
        a.publish("damaged", "intact", "lost", "last");
        assertThat(bodies(readAll())).containsExactly("damaged", "intact", "lost", "last");
        long lost = a.flushedRecords().get(2).position();
        a.damage("damaged");
        all.forEach(one -> one.damage("lost"));

        Loaded loaded = readAll();
        assertThat(bodies(loaded)).containsExactly("damaged", "intact", "last");
        assertThat(loaded.unreadable()).extracting(Unreadable::position).containsExactly(lost);
    }

    /** With {@code stops}, a store asks the queue to deliver nothing after an unreadable message. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deliveriesStopOnlyAtAMessageThatNoReplicaCanRead(boolean isLost) {
        a.publish("damaged");
        Unreadable damaged = new Unreadable(a.flushedRecords().get(0).position(), 7, false);
        (isLost ? all : List.of(a)).forEach(one -> one.damage("damaged"));
        List<Loaded> results = new ArrayList<>();
        a.run(() -> leadership.healing().heal(new Loaded(1, List.of(), List.of(damaged), true), results::add));
        assertThat(results).extracting(Loaded::stops).containsExactly(isLost);
    }

    @Test
    void theLatestTableOfBucketOwnersReachesEveryReplicaAlsoDuringAComparison() {
        a.run(() -> leadership.log().saveTable(new byte[] {1}));
        a.node.stallDisk(100);
        c.run(() -> c.replica.damaged(0));
        a.run(() -> leadership.log().saveTable(new byte[] {2}));
        pass(200);
        a.publish("m");
        all.forEach(one ->
                assertThat(one.disks.flushed().table(one.replica.storeId())).containsExactly(2));
    }

    @Test
    void aLeaderWaitsForNothingOnceItsMessagesAreSafe() {
        c.store.holdFlushes(true);
        a.publish("m");
        assertThat(leadership.safety().isAwaited()).isTrue();
        c.store.holdFlushes(false);
        a.node.settle();
        assertThat(leadership.safety().isAwaited()).isFalse();
    }

    @Test
    void theLogReportsALaggingFollowerOnlyWhileItIsBacklogged() {
        assertThat(leadership.log().hasLaggingFollower()).isFalse();
        c.store.holdFlushes(true);
        a.publish("x".repeat(9_000));
        assertThat(leadership.log().hasLaggingFollower()).isTrue();
    }

    @Test
    void confirmsNeedAnotherFollowerOnlyBelowAMajority() {
        links.leave(3);
        pass(100);
        assertThat(leadership.needsFollowers()).isFalse();
        links.leave(2);
        pass(100);
        assertThat(leadership.needsFollowers()).isTrue();
    }

    @Test
    void theQueueStartsAgainAfterTheLossOfAMessageThatIsNotSafe() {
        pass(300);
        a.run(() -> leadership.lost(a.decided().firstPosition()));
        assertThat(a.running()).isNull();
        pass(100);
        assertThat(a.running()).isNotNull();
    }

    @Test
    void theQueueKeepsRunningAfterTheLossOfASafeMessageOrOneOfAnEarlierEpoch() {
        a.run(() -> leadership.lost(a.decided().firstPosition() - 1));
        a.publish("m");
        a.run(() -> leadership.lost(a.flushedRecords().get(0).position()));
        assertThat(a.running()).isNotNull();
    }
}
