package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.ReplicaRequest.Kind;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A leader acts on an event when it happens, and needs no other event or timer for that. */
class PromptReviewTest extends ThreeReplicas {

    @Override
    void begin() {
        super.begin();
        a.resumeOrigins();
        pass(300); // No timer is left from the start.
    }

    @Test
    void anIdleLeaderTransfersItsQueueWhenTheCatalogNamesASuccessor() {
        Next next = next();
        next.successor = c.id;
        adopt(next.withInSync(a, b, c), a);
        assertThat(a.decided().leader()).isEqualTo(c.incarnation());
    }

    @Test
    void aConfirmIsSentAsSoonAsAFollowerHasAdoptedTheRemovalOfAnother() {
        c.store.holdFlushes(true);
        a.publish("m");
        a.declareDown(c.id);
        ReplicaSet set = next().withInSync(a, b);
        a.adopt(set);
        assertThat(a.confirmed).isEmpty();
        b.adopt(set);
        assertThat(a.confirmed).containsExactly("m");
    }

    @Test
    void aLeaderAsksForATransferAsSoonAsItsFlushIsTwoSecondsLate() {
        a.store.holdFlushes(true);
        a.publish("m");
        assertThat(millisUntil(() -> a.requests.contains(Kind.HAND_OVER))).isEqualTo(2_000);
    }

    @Test
    void aQueueThatFindsItsPositionsUsedUpAtItsStartStopsAndAsksForANewEpoch() {
        a.publish("m");
        Stored late = new Stored(a.decided().lastPosition() - 1, a.fetch().message(), 0, 0, null);
        Next next = next();
        next.replicas = List.of(a);
        next.minimum = 1;
        adopt(next.withInSync(), a);
        a.run(() -> a.replica.log().put(late));
        a.adopt(next.withInSync(a));
        assertThat(a.running()).isNull();
        assertThat(a.requests).containsExactly(Kind.NEW_EPOCH);
    }

    /** The leader first connects to the wrong loop of {@link #c}, and then switches to a lane that is open already. */
    @Test
    void anIdleLeaderNoticesAFullDiskOnTheLaneThatItSwitchesTo() {
        fillDisks(c);
        adopt(next().withInSync(a, b), a, b);
        links.reset(1, 3);
        pass(2_000);
        Next next = next();
        next.epoch = 2;
        adopt(next.withInSync(a, b, c), a);
        pass(200);
        assertThat(a.decided().inSync()).containsExactly(a.id, b.id);
    }
}
