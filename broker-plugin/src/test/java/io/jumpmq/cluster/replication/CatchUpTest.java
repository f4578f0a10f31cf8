package io.jumpmq.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.testing.ExpectedLog;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests of how a follower catches up with its leader. The leader reads two messages at a time from its store, and reads
 * on only when the follower has flushed the previous ones.
 */
class CatchUpTest extends ThreeReplicas {
    private void expectInSyncWith(String... bodies) {
        pass(500);
        assertThat(c.flushed()).containsExactly(bodies);
        assertThat(a.decided().inSync()).contains(c.id);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 5})
    void theLastMessageArrivesWhetherOrNotItFillsTheLeadersLastRead(int count) {
        ReplicaSet set = leaveBehindC();
        String[] bodies = IntStream.range(0, count).mapToObj(Integer::toString).toArray(String[]::new);
        a.publish(bodies);
        adopt(set, c);

        expectInSyncWith(bodies);
    }

    @Test
    void aFollowerGetsTheDeletionsDeliveryCountsAndBucketAssignmentsThatItMissed() {
        a.publish("1", "2");
        pass(100);
        ReplicaSet set = leaveBehindC();
        a.take(Settlement.ACK);
        a.take(Settlement.REQUEUE);
        a.run(() -> a.replica.log().saveTable(new byte[] {7}));
        adopt(set, c);

        expectInSyncWith("2*");
        assertThat(c.disks.flushed().table(c.replica.storeId())).containsExactly(7);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void changesMadeDuringACatchUpReachTheFollower(boolean isDuringARead) {
        ReplicaSet set = leaveBehindC();
        a.publish("1", "2", "3", "4", "5");
        c.store.holdFlushes(true);
        adopt(set, c);
        a.node.stallDisk(isDuringARead ? 200 : 0);
        c.store.holdFlushes(!isDuringARead);
        pass(100);
        IntStream.range(0, 3).forEach(unused -> a.take(Settlement.ACK));
        a.take(Settlement.REQUEUE);
        a.publish("6", "7");
        assertThat(a.decided().inSync()).doesNotContain(c.id);
        c.store.holdFlushes(false);

        expectInSyncWith("4*", "5", "6", "7");
    }

    @Test
    void aFollowerThatFallsTooFarBehindGetsTheRestFromTheLeadersStore() {
        c.store.holdFlushes(true);
        adopt(leaveBehindC(), c);
        String[] bodies = {"x".repeat(20_000), "2", "3", "4"};
        a.publish(bodies);
        c.store.holdFlushes(false);

        expectInSyncWith(bodies);
    }

    @Test
    void aNewLeaderReplacesOnlyTheAnnotationsThatDifferFromItsOwn() {
        a.publish("1", "2", "3", "4");
        pass(100);
        annotate(b, "same", "leader", "leader", null);
        annotate(c, "same", "others", null, "others");
        long before = c.store.messages().figures().messages().written();

        adopt(ledByB().withInSync(a, b, c), a, b, c);
        pass(500);

        assertThat(c.flushedRecords())
                .map(stored -> Objects.toString(stored.message().header().brokerHeader("x-note"), null))
                .containsExactly("same", "leader", "leader", null);
        assertThat(c.store.messages().figures().messages().written() - before).isEqualTo(3);
    }

    /** Gives each message of one replica a header, unless its note is null. */
    private static void annotate(ReplicaUnderTest one, String... notes) {
        List<Stored> messages = one.flushedRecords();
        for (int i = 0; i < notes.length; i++) {
            if (notes[i] != null) {
                Stored old = messages.get(i);
                Message noted = old.message().with(old.message().header().with("x-note", notes[i]));
                one.run(() -> one.replica
                        .log()
                        .replace(new Stored(
                                old.position(), noted, old.expiresAtMillis(), 0, null, true, true, old.stamp())));
            }
        }
        one.flush();
    }

    @Test
    void theLeaderSendsOnlyWhatTheFollowerLacksAndReportsHowMuchIsLeft() {
        a.publish("00");
        ReplicaSet set = leaveBehindC();
        a.publish("11", "22", "33", "44", "55");
        c.store.holdFlushes(true);
        adopt(set, c);
        assertThat(a.statusOf(c).catchUpBytes()).isEqualTo(6);
        a.publish("666");
        assertThat(a.statusOf(c).catchUpBytes()).isEqualTo(9);
        c.store.holdFlushes(false);
        expectInSyncWith("00", "11", "22", "33", "44", "55", "666");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRateLimitAppliesUnlessConfirmsWaitForTheFollower(boolean isNeeded) {
        ReplicaSet set = leaveBehindC();
        String body = "x".repeat(5_000);
        a.publish(body, body, body);
        a.shared.catchUpRate.limit(10_000);
        if (isNeeded) {
            links.leave(2);
        }
        c.adopt(set);
        long seconds = millisUntil(() -> a.decided().inSync().contains(c.id)) / 1_000;
        assertThat(seconds).isEqualTo(isNeeded ? 0 : 1);
        assertThat(c.flushed()).hasSize(3);
    }

    @Test
    void aCatchUpEndsWhenItsRemainingMessagesAreDeleted() {
        ReplicaSet set = leaveBehindC();
        a.publish("1", "2", "3", "4");
        c.store.holdFlushes(true);
        adopt(set, c);
        IntStream.range(0, 4).forEach(unused -> a.take(Settlement.ACK));
        c.store.holdFlushes(false);
        expectInSyncWith();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCatchUpBeginsAgainWhenItsLaneBreaks(boolean isDuringARead) {
        ReplicaSet set = leaveBehindC();
        a.publish("1", "2", "3", "4", "5");
        c.store.holdFlushes(true);
        adopt(set, c);
        a.node.stallDisk(isDuringARead ? 300 : 0);
        c.store.holdFlushes(!isDuringARead);
        pass(100);
        links.reset(1, 3);
        pass(100);
        c.store.holdFlushes(false);
        expectInSyncWith("1", "2", "3", "4", "5");
    }

    @Test
    void aMessageThatTheLeaderCannotReadComesFromAnotherFollower() {
        ReplicaSet set = leaveBehindC();
        a.publish("damaged", "2", "3");
        pass(100);
        assertThat(a.disks.damage("damaged")).isTrue();
        b.node.stallDisk(200);
        adopt(set, c);
        links.reset(1, 2); // The first answer is lost.

        expectInSyncWith("damaged", "2", "3");
        assertThat(a.flushed()).contains("damaged");
    }

    @Test
    void aFormerLeaderDeletesTheMessagesThatTheNewLeaderLacks() {
        a.publish("shared");
        pass(100);
        ReplicaSet set = ledByB().withInSync(b, c);
        adopt(set, b, c);
        a.publish("late");
        b.publish("new");
        pass(1_100);
        adopt(set, a);

        assertThat(a.flushed()).containsExactly("shared", "new");
        assertThat(a.confirmed).containsExactly("shared");
    }

    /**
     * The progress counter records how much of the leader's log a replica has, and decides elections among restarted
     * replicas. A follower that stored the leader's value early could win one without having the messages.
     */
    @Test
    void aFollowerStoresTheLeadersProgressCounterOnlyOnceItHasCaughtUp() throws IOException {
        Progress before = c.progress();
        ReplicaSet set = leaveBehindC();
        a.publish("1", "2", "3");
        c.store.holdFlushes(true);
        adopt(set, c);
        a.publish("4");
        a.node.stallDisk(300);
        c.store.holdFlushes(false);
        pass(200);
        assertThat(c.progress()).isEqualTo(before);
        assertThat(c.flushed()).as("lowest first").containsExactly("1", "2");

        expectInSyncWith("1", "2", "3", "4");
        assertThat(c.progress()).isGreaterThan(before).isEqualTo(a.progress());
    }

    @Test
    void changesMadeDuringAReadThatFindsDamageReachTheFollower() {
        ReplicaSet set = leaveBehindC();
        a.publish("1", "2", "damaged", "4");
        a.damage("damaged");
        c.store.holdFlushes(true);
        adopt(set, c);
        a.node.stallDisk(200);
        c.store.holdFlushes(false);
        pass(100);
        a.take(Settlement.ACK);
        a.publish("5");
        expectInSyncWith("2", "damaged", "4", "5");
    }

    @Test
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void theLeaderPassesOverADamagedMessageThatTheFollowerHas() {
        a.publish("lacked 1", "lacked 2", "lacked 3", "kept");
        List<Stored> records = c.flushedRecords();
        c.damage("lacked");
        a.damage("kept");
        a.store.holdReads(true);
        records.forEach(stored -> c.quarantine(stored.position()));
        IntStream.range(0, 3).forEach(unused -> a.take(Settlement.ACK));
        a.store.holdReads(false);
        pass(100);
        a.publish("later");
        expectInSyncWith("kept", "later");
        assertThat(a.confirmed).endsWith("later");
        assertThat(a.shared.counters.totals().healedRecords()).isZero();
    }

    @Test
    void theGrowthIsTheSizeOfTheMessagesMissedSinceItWasLastTaken() {
        a.publish("m");
        Stored message = a.flushedRecords().get(0);
        CatchUp catchUp = new CatchUp(null, null); // It lacks every message, and so sends none.
        catchUp.put(message);
        catchUp.put(message);

        assertThat(catchUp.takeGrowthBytes()).isEqualTo(2L * message.message().footprint());
        assertThat(catchUp.takeGrowthBytes()).isZero();
    }
}
