package io.jumpmq.cluster.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.testing.ExpectedLog;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How replicas replace messages that their disks cannot read with the copies of the others. */
@ExpectedLog(ExpectedLog.QUARANTINE)
class HealingTest extends ThreeReplicas {

    private void storeAndDamage(ReplicaUnderTest... replicas) {
        a.publish("first", "damaged", "last");
        pass(100);
        List.of(replicas).forEach(one -> one.damage("damaged"));
    }

    @Test
    void damagedMessagesAreRestoredAndDeliveredInOrder() {
        a.publish("1", "damaged 2", "damaged 3", "4");
        pass(100);
        a.damage("damaged");
        restartQueue();
        assertThat(a.fetchAll()).containsExactly("1 again", "damaged 2 again", "damaged 3 again", "4 again");
        a.publish("5");
        assertThat(a.flushed()).containsExactly("1", "damaged 2", "damaged 3", "4", "5");
        assertThat(a.shared.counters.totals().healedRecords()).isEqualTo(2);
    }

    @Test
    void eachMessageComesFromTheFollowerThatCanReadIt() {
        a.publish("damaged 1", "damaged 2");
        pass(100);
        a.damage("damaged");
        b.damage("damaged 1");
        c.damage("damaged 2");
        restartQueue();
        pass(100);
        assertThat(a.fetchAll()).containsExactly("damaged 1 again", "damaged 2 again");
    }

    @Test
    void aMessageThatNoReplicaCanReadIsSkipped() {
        storeAndDamage(a, b, c);
        restartQueue();
        assertThat(a.fetchAll()).containsExactly("first again", "last again");
    }

    @Test
    void theQueueWaitsForADisconnectedFollowerThatMayHaveTheOnlyCopy() {
        storeAndDamage(a, b);
        ReplicaSet set = leaveBehindC();
        restartQueue();
        a.resumeOrigins();
        List<String> delivered = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            a.run(() -> a.running()
                    .get(
                            a.shared.loop,
                            true,
                            reply -> delivered.add(new String(
                                    reply.orThrow("q").delivery().message().body(), UTF_8))));
        }
        pass(500);
        assertThat(delivered).doesNotContain("last");

        adopt(set, c);
        assertThat(delivered).containsExactly("first", "damaged", "last");
    }

    @Test
    void theQueueGoesOnWhenTheFollowerThatItWaitsForIsRemoved() {
        storeAndDamage(a, b);
        links.leave(3);
        restartQueue();
        pass(200);
        Next next = next();
        next.replicas = List.of(a, b);
        adopt(next.withInSync(a, b), a, b);
        assertThat(a.fetchAll()).containsExactly("first again", "last again");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aMessageThatTheStoreReportsAsDamagedIsRestored(int replica) {
        ReplicaUnderTest one = all.get(replica);
        storeAndDamage(one);
        long position = c.flushedRecords().get(1).position();
        one.quarantine(position);
        a.publish("later");
        pass(100);
        assertThat(one.flushed()).containsExactly("first", "damaged", "last", "later");
    }

    @Test
    void aNewLeaderRestoresItsDamagedMessagesBeforeItStarts() {
        storeAndDamage(b);
        a.store.holdReads(true); // Otherwise the old leader restores it.
        b.quarantine(c.flushedRecords().get(1).position());
        adopt(ledByB().withInSync(a, b, c), a, c, b);
        assertThat(b.fetchAll()).containsExactly("first again", "damaged again", "last again");
    }

    @Test
    void aCatchUpPassesOverAConfirmedMessageThatNoReplicaCanRead() {
        ReplicaSet set = leaveBehindC();
        storeAndDamage(a, b);
        QueueLeader queue = a.running();
        adopt(set, c);
        pass(200);
        assertThat(c.flushed()).containsExactly("first", "last");
        assertThat(a.decided().inSync()).contains(c.id);
        assertThat(a.running()).isSameAs(queue);
    }

    @Test
    void aFollowerThatLacksAMessageDoesNotAnswerWithTheNextOne() {
        storeAndDamage(a);
        c.store.holdReads(true);
        long position = c.flushedRecords().get(1).position();
        b.run(() -> b.replica.log().delete(position));
        restartQueue();
        a.resumeOrigins();
        a.run(() -> a.running().get(a.shared.loop, true, reply -> {}));
        pass(100);
        c.store.holdReads(false);
        assertThat(a.fetchAll()).containsExactly("damaged again", "last again");
    }

    @Test
    void aFollowerSendsAMessageThatIsLargerThanItsLanesBuffer() {
        String body = "damaged" + "x".repeat(3 << 20);
        a.publish(body);
        pass(100);
        a.damage("damaged");
        restartQueue();
        assertThat(a.fetchAll()).singleElement().matches((body + " again")::equals);
    }

    @Test
    void aNewLeaderRestoresAKnownDamagedMessageAlthoughNobodyReadsIt() {
        storeAndDamage(b);
        a.store.holdReads(true); // Otherwise the old leader restores it.
        b.quarantine(c.flushedRecords().get(1).position());
        adopt(ledByB().withInSync(a, b, c), a, c, b);
        b.flush();
        assertThat(b.flushed()).containsExactly("first", "damaged", "last");
    }

    @Test
    void aReturningFollowerIsAskedForAMessageBeforeItHasCaughtUp() {
        storeAndDamage(a, b);
        ReplicaSet set = leaveBehindC();
        a.quarantine(c.flushedRecords().get(1).position());
        pass(300);
        c.store.holdFlushes(true);
        c.adopt(set);
        a.flush();
        assertThat(a.flushed()).containsExactly("first", "damaged", "last");
    }

    @Test
    void aPublisherGetsNoConfirmForAMessageThatNoReplicaCanRead() {
        Next next = next();
        next.epoch = 2;
        ReplicaSet set = next.withInSync(a, b, c);
        adopt(set, a);
        a.resumeOrigins();
        a.publish("damaged");
        a.damage("damaged");
        adopt(set, b, c);
        pass(100);
        a.resumeOrigins();
        a.publish("later");
        assertThat(a.confirmed).containsExactly("later");
    }
}
