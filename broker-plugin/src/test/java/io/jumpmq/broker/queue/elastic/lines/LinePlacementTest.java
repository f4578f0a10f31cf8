package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A line competes for its member whenever one of its messages may be delivered, and only then. */
class LinePlacementTest {
    private final LinesUnderTest test = new LinesUnderTest();
    private final Buckets buckets = test.buckets;

    private void setPrefetch(int bucketPrefetch) {
        buckets.adopt(LinesUnderTest.settings(bucketPrefetch, Balance.KEYS));
    }

    /** Parks and resumes a key, which gives the messages at the head of its shared line a line of their own. */
    private void stepAside(BucketEntry entry) {
        buckets.park(entry.key(), true);
        buckets.unpark(entry.key());
    }

    @Test
    void aHigherBucketPrefetchOpensABucketAtOnce() {
        setPrefetch(1);
        test.deliver(test.publish("a", 0, 0));
        BucketEntry second = test.publish("a", 0, 0);
        assertThat(test.next()).isNull();

        setPrefetch(0);

        assertThat(test.next()).isSameAs(second);
    }

    @Test
    void aDeliveryClosesItsLineAndItsSettlementOpensTheLinesOfAllTenants() {
        setPrefetch(1);
        BucketEntry first = test.publish("a", 0, 0);
        test.publish("a", 0, 0);
        test.deliver(first);
        test.publish("b", 0, 0);
        assertThat(test.next()).isNull();

        buckets.release(first);

        assertThat(test.workOff()).containsExactlyInAnyOrder(1, 2);
    }

    @Test
    void aBucketWithTheMostKeysInFlightOpensToOtherTenantsWhenOneIsSettled() {
        LinesUnderTest small =
                new LinesUnderTest(new Capacities(100, 100, 100, 100, 100, 2, 100, SpreadLimits.DEFAULT));
        BucketEntry first = small.deliver(small.publish("a", 0, 0));
        small.deliver(small.publish("a", 0, 1));
        BucketEntry waiting = small.publish("b", 0, 0);
        assertThat(small.next()).isNull();

        small.buckets.release(first);

        assertThat(small.next()).isSameAs(waiting);
    }

    @Test
    void switchingToFreeBucketsMovesTheWaitingLinesToThePoolAndBack() {
        BucketEntry entry = test.publish("a", 0, 0);

        buckets.adopt(LinesUnderTest.settings(ElasticSettings.PER_KEY, Balance.FREE));
        assertThat(buckets.turns().pool().hasInMemory()).isTrue();
        assertThat(test.member.ready()).isZero();

        setPrefetch(ElasticSettings.PER_KEY);
        buckets.reassign(bucket -> test.member, 0);
        assertThat(buckets.turns().pool().hasInMemory()).isFalse();
        assertThat(test.next()).isSameAs(entry);
    }

    @Test
    void aNewOwnerWaitsFromTheAssignmentUntilTheHolderHasSettled() {
        BucketEntry held = test.deliver(test.publish("a", 0, 0));
        test.publish("b", 0, 0);
        Bucket bucket = buckets.get(0);
        Owner next = test.newMember();
        assertThat(bucket.assign(test.member, null, 0)).isFalse();
        assertThat(bucket.waitingSinceMillis()).isEqualTo(QueueEntry.NEVER);

        buckets.reassign(number -> next, 5_000);
        assertThat(bucket.assign(next, null, 6_000)).isFalse();
        assertThat(bucket.waitingSinceMillis()).isEqualTo(5_000);
        assertThat(next.hasInMemory()).isFalse();

        buckets.release(held);
        assertThat(bucket.waitingSinceMillis()).isEqualTo(QueueEntry.NEVER);
        assertThat(next.hasInMemory()).isTrue();
    }

    @Test
    void parkingAKeyThatHasItsOwnLineWithdrawsItAtOnce() {
        BucketEntry entry = test.publish("a", 0, 0);
        stepAside(entry);
        assertThat(test.next()).isSameAs(entry);

        buckets.park(entry.key(), false);

        assertThat(test.next()).isNull();
        assertThat(buckets.putFirst(entry.key(), entry.position())).isFalse();
    }

    @Test
    void aRequeuedMessageGoesBeforeTheMessagesOfItsKeyThatHaveSteppedAside() {
        BucketEntry first = test.deliver(test.publish("a", 0, 0));
        test.publish("a", 0, 0);
        test.publish("a", 0, 1);

        buckets.release(first);
        test.add(first, false);

        assertThat(test.workOff()).hasSize(3).containsSubsequence(0, 1);
    }

    @Test
    void theNewestMessageOfAKeysLineWouldReturnToThatLine() {
        test.publish("a", 1, 0);
        BucketEntry entry = test.publish("a", 0, 0);
        stepAside(entry);
        KeyLine own = buckets.parked().lineOf(entry.key());

        assertThat(buckets.lineFor(entry, false)).isSameAs(own);
        assertThat(buckets.lineFor(test.entry("a", 0, 0), true)).isSameAs(own.shared());
    }

    @Test
    void aNewMessageIsFirstOnlyIfItsLineHasNothingButParkedKeys() {
        BucketEntry parked = test.publish("a", 0, 0);
        BucketEntry arriving = test.entry("a", 0, 1);
        assertThat(buckets.isFirst(arriving)).isFalse();

        buckets.park(parked.key(), true);
        assertThat(buckets.isFirst(arriving)).isTrue();

        test.recover(arriving.tenant(), 1);
        assertThat(buckets.isFirst(arriving)).isFalse();
    }

    @Test
    void aProbeTakesTheLineWithTheNewestMessageThatIsNoRetry() {
        BucketEntry oldest = test.publish("a", 0, 0);
        test.publish("a", 1, 0);
        test.publish("a", 0, 0);
        stepAside(test.publish("a", 2, 0));

        assertThat(test.next(true)).isSameAs(oldest);
    }

    @Test
    void aProbeAlsoConsidersAMessageThatHasSteppedAsideWithoutFailing() {
        test.publish("a", 1, 0);
        BucketEntry held = test.deliver(test.publish("a", 0, 0));
        BucketEntry behind = test.publish("a", 0, 0);
        test.take(test.publish("a", 0, 1));

        buckets.release(held);

        assertThat(test.next(true)).isSameAs(behind);
    }

    @Test
    void dueKeysGetEveryOtherTurnOfTheirBucket() {
        List<BucketEntry> retried =
                IntStream.range(0, 3).mapToObj(key -> test.publish("a", 0, key)).toList();
        IntStream.range(3, 6).forEach(key -> test.publish("a", 0, key));
        retried.forEach(entry -> buckets.park(entry.key(), true));

        IntStream.of(2, 0, 1).forEach(i -> buckets.unpark(retried.get(i).key()));

        assertThat(test.workOff()).startsWith(2, 3, 0).hasSize(6);
    }

    @Test
    void anUrgentKeyGoesFirstAlthoughADueKeyHasJustHadItsTurn() {
        List<BucketEntry> retried =
                IntStream.range(0, 3).mapToObj(key -> test.publish("a", 0, key)).toList();
        test.publish("a", 0, 3);
        retried.forEach(this::stepAside);
        test.deliver(retried.get(0));

        assertThat(buckets.putFirst(retried.get(2).key(), 99)).isFalse();
        assertThat(buckets.putFirst(retried.get(2).key(), 2)).isTrue();

        assertThat(test.next()).isSameAs(retried.get(2));
    }

    @Test
    void aKeyWithABacklogTakesTurnsWithTheOtherKeysOfItsBucket() {
        IntStream.of(0, 0, 0, 0, 1, 2, 3).forEach(key -> test.publish("a", 0, key));

        assertThat(test.workOff()).containsExactly(0, 4, 1, 5, 2, 6, 3);
    }

    @Test
    void aKeysNextMessageLetsOtherKeysPassAlthoughItWasOnDiskWhileTheKeyWasBusy() {
        BucketEntry first = test.publish("a", 0, 0);
        BucketEntry second = test.publish("a", 0, 0);
        BucketEntry other = test.publish("a", 0, 1);
        SharedLine line = test.lineOf(first);
        line.pagedOut().add(line.remove(second.position()).position());
        buckets.release(test.deliver(first));

        line.pagedOut().remove(second.position());
        test.add(second, false);

        assertThat(test.next()).isSameAs(other);
    }

    @Test
    void theKeysOfALineThatIsBeingSearchedDoNotWaitForTheSearch() {
        BucketEntry held = test.deliver(test.publish("a", 0, 0));
        BucketEntry behind = test.publish("a", 0, 0);
        SharedLine line = test.lineOf(test.publish("a", 0, 1));
        test.pageOut(line);
        buckets.release(held);
        assertThat(test.next()).as("the shared line has the turn").isNull();

        assertThat(line.setSearched(true)).isTrue();
        assertThat(line.setSearched(true)).isFalse();
        buckets.changed(line);
        assertThat(test.next()).isSameAs(behind);

        test.deliver(behind);
        assertThat(test.member.hasPagedOut()).isTrue();
    }

    @Test
    void aLineWithOneBusyKeyIsNeitherMovedNorLoaded() {
        test.deliver(test.publish("a", 0, 0));
        SharedLine line = test.lineOf(test.publish("a", 0, 0));
        test.publish("a", 0, 0);
        assertThat(line.count()).isEqualTo(2);

        test.pageOut(line);

        assertThat(test.member.hasDeliverable()).isFalse();
    }

    @Test
    void aRequeuedMessageOfAnotherKeyIsNotMistakenForTheBusyKey() {
        BucketEntry busy = test.publish("a", 0, 0);
        BucketEntry requeued = test.publish("a", 0, 1);
        test.deliver(busy);
        test.deliver(requeued);
        test.publish("a", 0, 0);

        buckets.release(requeued);
        test.add(requeued, false);

        assertThat(test.next()).isSameAs(requeued);
    }

    @ParameterizedTest
    @ValueSource(ints = {ElasticSettings.PER_KEY, 1})
    void aLineStopsAtAnUnreadableMessageAndAtTheGate(int bucketPrefetch) {
        setPrefetch(bucketPrefetch);
        SharedLine line = test.lineOf(test.publish("a", 0, 0));
        test.pageOut(line);
        assertThat(line.isStopped()).isFalse();
        assertThat(line.needsLoad()).isTrue();

        buckets.setGate(0);
        assertThat(test.member.hasDeliverable()).isFalse();
        buckets.setGate(1);
        assertThat(test.member.hasDeliverable()).isTrue();

        line.stopAt(0);
        buckets.changed(line);
        assertThat(test.member.hasDeliverable()).isFalse();
        assertThat(line.needsLoad()).isFalse();
        assertThat(line.isStopped()).isTrue();
    }

    @Test
    void aMessageAtTheGateWaitsAlthoughAnOlderOneOfItsLineIsBeforeIt() {
        test.deliver(test.publish("a", 0, 0));
        test.publish("a", 0, 0);

        buckets.setGate(test.publish("a", 0, 1).position());

        assertThat(test.next()).isNull();
    }

    @Test
    void onlyTheOwnerMayTakeAMessageAndOnlyOfAKeyThatIsNeitherBusyNorParked() {
        OrderRule order = buckets.order();
        Bucket bucket = buckets.get(0);
        BucketEntry busy = test.deliver(test.publish("a", 0, 0));
        BucketEntry parked = test.entry("a", 0, 1);
        BucketEntry free = test.entry("a", 0, 2);
        buckets.park(parked.key(), true);

        assertThat(order.allows(bucket, 9, free, test.member)).isTrue();
        assertThat(order.allows(bucket, 9, null, test.member)).isTrue();
        assertThat(order.allows(bucket, 9, busy, test.member)).isFalse();
        assertThat(order.allows(bucket, 9, parked, test.member)).isFalse();
        assertThat(order.allows(bucket, 9, free, test.newMember())).isFalse();
        assertThat(order.allows(bucket, 9, free, null)).isFalse();
    }

    @Test
    void theOldestMessageOfALineMayBeInTheSharedPartOrInAKeysOwn() {
        BucketEntry requeued = test.take(test.publish("a", 0, 0));
        BucketEntry aside = test.publish("a", 0, 1);
        stepAside(aside);
        assertThat(buckets.oldest().head()).isSameAs(aside);

        test.add(requeued, false);

        assertThat(buckets.oldest().head()).isSameAs(requeued);
    }

    @Test
    void aDueKeyThatIsParkedAgainLosesItsTurn() {
        BucketEntry retried = test.publish("a", 0, 0);
        BucketEntry other = test.publish("a", 0, 1);
        stepAside(retried);

        buckets.park(retried.key(), false);

        assertThat(test.next()).isSameAs(other);
    }

    @Test
    void aReturnedMessageKeepsItsPlaceAlthoughItsLineIsLong() {
        BucketEntry first = test.publish("a", 0, 0);
        IntStream.range(0, 20).forEach(i -> test.publish("a", 0, 0));
        test.publish("a", 1, 0);
        test.member.active().countDelivery();
        test.member.active().occupySlot();
        test.deliver(first);
        assertThat(List.of(first.deliveryNumber(), first.depth())).containsOnly(1);

        test.member.active().freeSlot();
        buckets.release(first);
        test.add(first, false);

        assertThat(test.next()).isSameAs(first);
    }
}
