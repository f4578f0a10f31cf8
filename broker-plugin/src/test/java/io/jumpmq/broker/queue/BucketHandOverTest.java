package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.ring.Assignment;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which consumer of an elastic queue gets a bucket's messages while consumers and leaders come and go. */
class BucketHandOverTest {
    private KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());

    private static Rules withGrace(long millis) {
        return KeyedQueue.rules(new ElasticSettings(KeyedQueue.BUCKETS, null, null, PER_KEY, millis, 60_000, Map.of()));
    }

    private QueueConsumer joinMember(String tag, int priority) {
        return test.join(new Subscription(tag, false, false, 0, false, priority, new MemberOptions("m", 1, 0)));
    }

    /** Claims a delivery of this key that the queue does not have. */
    private Delivery holdBucketOf(String key, @Nullable QueueConsumer consumer) {
        int attempt = test.queue.claims().holdBucket(new Resumption.Claim(1, 77, 0, test.bucketOf(key)), consumer);
        assertThat(Resumed.holdsBucketOnly(attempt)).isTrue();
        return new Delivery(test.letter(key).message(), 77, attempt, 0, 0);
    }

    @Test
    void eachMemberGetsTheKeysOfItsOwnBucketsAndABusyOneDelaysNoOther() {
        test.join("one", 1);
        test.join("two", 1);
        test.giveTo("one", "a", "b");
        test.giveTo("two", "c");

        test.publish("a", "b", "c");
        assertThat(test.heard()).containsExactly("one: a", "two: c");

        test.acknowledge("c", "a");
        assertThat(test.heard()).containsExactly("one: b");
    }

    @ParameterizedTest
    @ValueSource(ints = {PER_KEY, 0})
    void aNewOwnerGetsNoKeyOfABucketUntilTheOldOneHasSettledAllItsDeliveries(int bucketPrefetch) {
        test = new KeyedQueue(KeyedQueue.elastic(bucketPrefetch, Balance.KEYS));
        test.shareBucket("a", "b", "c");
        QueueConsumer old = test.join("old", 0);
        test.publish("a", "b");
        test.heard();

        test.cancel(old);
        test.join("new", 0);
        test.publish("c");
        test.acknowledge("a");
        assertThat(test.heard()).isEmpty();

        test.settle(Settlement.REQUEUE, "b");
        assertThat(test.heard()).containsExactlyInAnyOrder("new: b", "new: c");
    }

    @Test
    void aHandOverIsTimedFromItsStartAlthoughMoreMembersJoin() {
        QueueConsumer old = test.join("old", 0);
        test.publish("a:1", "a:2");
        test.cancel(old);
        test.pass(100);
        assertThat(test.snapshot().waiting()).as("without a new owner").isEmpty();

        test.join("new", 0);
        test.pass(20);
        test.join("newer", 0);
        test.pass(3);
        assertThat(test.snapshot().waiting())
                .extracting(ElasticSnapshot.Bucket::waitedMillis)
                .containsExactly(23L);

        test.acknowledge("a:1");
        assertThat(test.snapshot().waiting()).isEmpty();
    }

    @Test
    void aBucketThatStaysWithItsHolderWaitsForNoHandOver() {
        test.join("m", 0);
        test.publish("a:1");

        test.update(KeyedQueue.elastic());

        assertThat(test.snapshot().waiting()).isEmpty();
    }

    @Test
    void theBacklogOfAMemberThatLeavesGoesToTheOthersAtOnce() {
        QueueConsumer leaving = test.join("leaving", 1);
        test.join("staying", 0);
        test.giveTo("leaving", "a", "b");
        test.publish("a", "b");
        test.heard();

        test.queue.remove(List.of(leaving), List.of(test.delivery("a")), test.now());

        assertThat(test.heard()).containsExactlyInAnyOrder("staying: a", "staying: b");
    }

    @Test
    void aMembersBacklogShrinksByTheBucketsThatItHandsOver() {
        test.join("staying", 1);
        QueueConsumer returning = test.join("returning", 1);
        test.giveTo("staying", "a");
        test.giveTo("returning", "b");
        test.cancel(returning);
        test.publishMany("a:", 3);
        test.publishMany("b:", 10);

        test.join("returning", 1);

        assertThat(test.snapshot().members())
                .extracting(ElasticSnapshot.Member::ready)
                .containsExactly(2, 9);
        assertThat(test.snapshot().figures().largestBacklog()).isEqualTo(9);
    }

    @ParameterizedTest
    @CsvSource({"KEYS,256", "FREE,0"})
    void onlyBucketsThatChangeFromOneMemberToAnotherCountAsMoved(Balance balance, int moved) {
        test = new KeyedQueue(KeyedQueue.elastic(PER_KEY, balance));
        test.cancel(test.join("early", 0));

        test.join("one", 0);
        test.join("two", 0);

        assertThat(test.snapshot().figures().bucketsMoved()).isEqualTo(moved);
    }

    @ParameterizedTest
    @CsvSource({"KEYS,1", "FREE,0"})
    void aMemberWithoutABucketStandsByUnlessTheBucketsAreFree(Balance balance, int standingBy) {
        test = new KeyedQueue(KeyedQueue.rules(new ElasticSettings(16, null, null, PER_KEY, 0, 0, Map.of(), balance)));

        List<QueueConsumer> all = IntStream.range(0, 17)
                .mapToObj(member -> test.join("m" + member, 0))
                .toList();

        assertThat(all).filteredOn(QueueConsumer::standsBy).hasSize(standingBy);
        assertThat(test.snapshot().members())
                .filteredOn(member -> member.state() == ElasticSnapshot.State.STANDBY)
                .hasSize(standingBy);
    }

    @Test
    void aNamedMembersKeysWaitForItUntilItsGracePeriodEnds() {
        test = new KeyedQueue(withGrace(3_000));
        QueueConsumer leaving = test.join("leaving", 0);
        test.join("staying", 0);
        test.giveTo("leaving", "a");
        test.cancel(leaving);
        test.publish("a");

        test.pass(2_999);
        assertThat(test.heard()).isEmpty();
        test.pass(1);
        assertThat(test.heard()).containsExactly("staying: a");
    }

    @Test
    void aPolicyThatShortensTheGracePeriodAppliesToAMemberThatIsAway() {
        test = new KeyedQueue(withGrace(3_000));
        test.cancel(test.join("away", 0));
        test.join("staying", 0);
        test.giveTo("away", "a");
        test.publish("a");

        test.update(withGrace(0));

        assertThat(test.heard()).containsExactly("staying: a");
    }

    @Test
    void aMemberThatReturnsWithinItsGracePeriodGetsTheMessagesThatWaited() {
        test = new KeyedQueue(withGrace(3_000));
        QueueConsumer restarting = test.join("restarting", 0);
        test.join("other", 0);
        test.giveTo("restarting", "a");
        test.cancel(restarting);
        test.publish("a");

        test.join("restarting", 0);

        assertThat(test.heard()).containsExactly("restarting: a");
    }

    @Test
    void aMembersConsumerOfHigherPriorityTakesOverEachBucketOnceThatIsSettled() {
        QueueConsumer low = joinMember("low", 0);
        test.publish("a:1", "a:2");
        QueueConsumer high = joinMember("high", 1);
        test.publish("b:1");
        assertThat(test.heard()).containsExactly("low: a:1", "high: b:1");
        assertThat(List.of(low.standsBy(), high.standsBy())).containsExactly(true, false);

        test.acknowledge("a:1");
        assertThat(test.heard()).containsExactly("high: a:2");

        test.cancel(high);
        test.publish("c:1");
        assertThat(test.heard()).containsExactly("low: c:1");
    }

    @Test
    void consumersWithoutAnIdAreSeparateMembersAndATokenNamesTheSameOneAgain() {
        for (long token : new long[] {0, 0, 0xab, 0xab}) {
            test.join(new Subscription("c", false, false, 0, false, 0, new MemberOptions(null, 1, token)));
        }

        assertThat(test.snapshot().assignment().members())
                .extracting(Assignment.Member::id)
                .containsExactly("amq.member-1", "amq.member-2", "amq.member-ab");
    }

    @Test
    void othersMayJoinOnceAnExclusiveConsumerHasLeft() {
        QueueConsumer only = test.join(new Subscription("only", false, true, 0, false, 0));
        assertThat(test.queue.activeConsumer()).isSameAs(only);

        test.cancel(only);
        test.join("m", 0);

        assertThat(test.queue.activeConsumer()).isNull();
    }

    @Test
    void aNewLeaderGivesMembersTheirBucketsInWhicheverOrderTheyReturn() {
        test = new KeyedQueue(withGrace(3_000));
        List.of("one", "two", "three").forEach(member -> test.join(member, 0));
        List.of("one", "two", "three").forEach(member -> test.giveTo(member, "of " + member));

        test = test.failOver(withGrace(3_000));
        test.publish("of one", "of two", "of three");
        List.of("three", "two", "one").forEach(member -> test.join(member, 0));

        assertThat(test.heard()).containsExactly("three: of three", "two: of two", "one: of one");
    }

    @Test
    void aStoppedQueueSavesNoTableAndSetsNoTimer() {
        test.join("one", 0);
        test.join("two", 0);
        int saved = test.log.tablesSaved;

        test.queue.abandon();
        test.queue.tick(test.now() + 1_000);

        assertThat(test.log.tablesSaved).isEqualTo(saved);
        assertThat(test.queue.nextDeadline()).isEqualTo(QueueEntry.NEVER);
    }

    // Claims after a failover.

    @ParameterizedTest
    @EnumSource(names = {"ACK", "REJECT", "REQUEUE"})
    void aClaimToAMessageThatTheLeaderLacksHoldsItsBucketUntilItIsSettled(Settlement how) {
        QueueConsumer consumer = test.join("m", 1);
        test.publish("b", "a");
        Delivery hold = holdBucketOf("a", consumer);

        assertThat(test.workOff()).containsExactly("b");

        test.queue.settle(how, List.of(hold), test.now());
        assertThat(test.received()).containsExactly("a");
    }

    @Test
    void aHoldThatIsClaimedAgainIsSettledOnlyByItsNewAttempt() {
        Delivery old = holdBucketOf("a", test.join("m", 0));
        int attempt = test.queue.claims().keep(old, null);
        test.publish("a");

        test.queue.acknowledge(old, test.now());
        test.queue.acknowledge(new Delivery(old.message(), 78, attempt, 0, 0), test.now());
        assertThat(test.queue.claims().keep(old, null)).isEqualTo(Resumed.REFUSED);
        assertThat(test.received()).isEmpty();

        test.queue.acknowledge(new Delivery(old.message(), 77, attempt, 0, 0), test.now());
        assertThat(test.received()).containsExactly("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theAssignmentNumberRisesAfterAnotherClientsClaimToTheBucket(boolean hasMessage) {
        test.join(new Subscription("m", false, false, 0, false, 0, new MemberOptions("m", 1, 0, true)));
        test.log.untilSafe.remove().run();
        test.publish("a:1", "a:2", "a:3");
        Object first = test.delivery("a:1").message().header("x-assignment");
        Delivery claimed = hasMessage
                ? test.queue.moves().take(test.log.kept.lastEntry().getValue(), test.now())
                : holdBucketOf("a", null);

        test.acknowledge("a:1");
        test.queue.acknowledge(claimed, test.now());

        assertThat(test.delivery("a:2").message().header("x-assignment")).isNotEqualTo(first);
    }

    @Test
    void aClaimWithoutABucketHoldsNone() {
        assertThat(test.queue.claims().holdBucket(new Resumption.Claim(1, 77, 0), null))
                .isEqualTo(Resumed.GONE);
    }

    @ParameterizedTest
    @ValueSource(ints = {-2, KeyedQueue.BUCKETS})
    void aClaimWithAnInvalidBucketHoldsTheFirstOne(int bucket) {
        test.join("m", 0);
        test.queue.claims().holdBucket(new Resumption.Claim(1, 77, 0, bucket), null);

        test.publish("of the first bucket", "of the second");

        assertThat(test.received()).containsExactly("of the second");
    }

    @Test
    void aBucketWhoseMessagesTwoConsumersClaimWaitsForBoth() {
        test.shareBucket("a", "b", "c");
        test.publish("a", "b", "c");
        test = test.failOver(KeyedQueue.elastic());
        QueueConsumer active = joinMember("active", 0);
        QueueConsumer standby = joinMember("standby", 0);
        test.queue.claims().claim(test.log.kept.get(0L), active);
        LogListener.Stored b = test.log.kept.get(1L);
        int attempt = test.queue.claims().claim(b, standby);

        test.answerLoads();
        assertThat(test.heard()).isEmpty();

        test.queue.acknowledge(new Delivery(b.message(), b.position(), attempt, 0, 0), test.now());
        test.answerLoads();
        assertThat(test.heard()).containsExactly("active: c");
    }

    // With x-balance=free, a bucket belongs to a consumer only while that has its unsettled deliveries.

    private void startFree() {
        test = new KeyedQueue(KeyedQueue.elastic(PER_KEY, Balance.FREE));
    }

    @Test
    void aFreeBucketStaysWithItsHolderAndThenGoesToWhoeverHasCapacity() {
        startFree();
        test.shareBucket("a", "b");
        test.join("one", 1);
        test.join("two", 1);
        test.publish("a", "b");
        assertThat(test.heard()).containsExactly("one: a");

        test.acknowledge("a");
        assertThat(test.heard()).containsExactly("two: b");
    }

    @Test
    void aFreeBucketGoesToTheLeastBusyConsumerAndEqualOnesTakeTurns() {
        startFree();
        test.join("busy", 0);
        test.publish("a", "b");
        test.join("one", 0);
        test.join("two", 0);
        test.heard();

        test.publish("c", "d", "e", "f");

        assertThat(test.heard()).containsExactly("one: c", "two: d", "one: e", "two: f");
    }

    @Test
    void ofTwoIdleConsumersAFreeBucketGoesToTheOneThatIsNotSlow() {
        startFree();
        test.join("slow", 0);
        test.join("fast", 0);
        test.publish("a", "b");
        test.pass(1);
        test.acknowledge("b");
        test.pass(250);
        test.acknowledge("a");
        test.queue.reviewConsumers(test.now());
        test.heard();

        for (String name : List.of("c", "d")) {
            test.publish(name);
            assertThat(test.heard()).containsExactly("fast: " + name);
            test.acknowledge(name);
        }
    }

    @Test
    void aFreeBucketGoesToAConsumerOfLowerPriorityOnlyWhileTheOthersAreFull() {
        startFree();
        test.join(new Subscription("low", false, false, 0, false, 0));
        test.join(new Subscription("high", false, false, 2, false, 1));

        test.publish("a", "b", "c");
        test.acknowledge("a");
        test.publish("d");

        assertThat(test.heard()).containsExactly("high: a", "high: b", "low: c", "high: d");
    }

    @Test
    void aFreeBucketGoesToNoConsumerThatHasLeftOrStandsBy() {
        startFree();
        test.cancel(test.join("left", 0));
        joinMember("standby", 0);
        joinMember("active", 1);

        test.publish("a", "b", "c");

        assertThat(test.heard()).containsExactly("active: a", "active: b", "active: c");
    }

    @Test
    void aConsumerTakesTheOldestMessageFromItsOwnAndTheFreeBuckets() {
        test = new KeyedQueue(KeyedQueue.elastic(0, Balance.FREE));
        test.publish("a:1", "b:1", "a:2", "c:1", "a:3");

        test.join("m", 2);

        assertThat(test.workOff()).containsExactly("a:1", "b:1", "a:2", "c:1", "a:3");
    }

    @Test
    void aConsumerPassesOverAFreeBucketThatItIsOfferedForThe16thTimeInARow() {
        test = new KeyedQueue(KeyedQueue.elastic(1, Balance.FREE));
        test.publishMany("hot:", 40);
        test.publish("other");

        test.join("m", 1);

        assertThat(test.workOff()).hasSize(41).element(15).isEqualTo("other");
    }

    @Test
    void withFreeBucketsAMembersShareCountsItsOlderDeliveriesHalf() {
        startFree();
        QueueConsumer old = test.join("old", 1);
        QueueConsumer next = test.joinWithCredit("next");
        for (int delivered = 0; delivered < 2_048; delivered++) {
            test.publish("a");
            test.queue.written(old, test.delivery("a").message().footprint(), test.now());
            test.acknowledge("a");
        }
        old.suspend();

        test.queue.credit(next, 256, false, test.now());
        test.publishMany("a:", 256);
        test.workOff();

        assertThat(test.snapshot().load().byMember()).containsEntry("old", 0.8).containsEntry("next", 0.2);
    }

    @Test
    void freeBucketsOnDiskAreLoadedForAConsumerThatJoins() {
        startFree();
        test.publish("a:1", "b:1", "a:2");
        test.queue.pageOut(0);

        test.join("m", 1);

        assertThat(test.workOff()).containsExactly("a:1", "b:1", "a:2");
    }
}
