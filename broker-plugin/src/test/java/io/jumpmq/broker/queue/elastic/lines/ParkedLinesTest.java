package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.elastic.turns.Turns;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where the messages of a parked key wait, also on disk and packed, and who gets a lent bucket. */
class ParkedLinesTest {
    private final LinesUnderTest test = new LinesUnderTest();
    private final Buckets buckets = test.buckets;
    private final Bucket bucket = buckets.get(0);

    /** Publishes two messages of one key, pages them out, and parks the key. */
    private KeyLine parkOnDisk() {
        BucketEntry first = test.publish("a", 0, 1);
        test.publish("a", 0, 1);
        test.pageOut(test.lineOf(first));
        buckets.park(first.key(), true);
        return buckets.parked().lineOf(first.key());
    }

    @Test
    void aLineOnDiskThatHasOnlyTheParkedKeyIsSetAsideWithoutALoad() {
        KeyLine line = parkOnDisk();

        assertThat(line.pagedOut().size()).isEqualTo(2);
        assertThat(line.covers(1))
                .as("a message that is loaded or requeued finds its line")
                .isTrue();
        assertThat(buckets.parked().messages()).isEqualTo(2);
        assertThat(test.member.hasDeliverable()).isFalse();
    }

    @Test
    void itsLaterMessagesInMemoryAndWhatWasDeliveredMoveWithIt() {
        BucketEntry first = test.publish("a", 0, 1);
        test.pageOut(test.lineOf(first));
        test.lineOf(first).markSeen(first.position());
        BucketEntry second = test.publish("a", 0, 1);

        buckets.park(first.key(), true);

        KeyLine line = buckets.parked().lineOf(first.key());
        assertThat(line.count()).isEqualTo(2);
        assertThat(line.covers(second.position())).isTrue();
        assertThat(line.seen()).isEqualTo(first.position());
        assertThat(line.shared().count()).isZero();
    }

    @Test
    void aLineOnDiskThatMayHaveAnotherKeyStaysDeliverable() {
        test.publish("a", 0, 2);

        assertThat(parkOnDisk()).isNull();
        assertThat(test.member.hasPagedOut()).isTrue();
    }

    @Test
    void aRecoveredLineMayHaveAnotherKeyUpToItsLastPosition() {
        BucketEntry first = test.publish("a", 0, 1);
        SharedLine shared = test.lineOf(first);

        shared.recovered(first.position());

        assertThat(shared.mayHideOtherKey()).isTrue();
    }

    @Test
    void aPackedKeysMessagesStillCountInTheirBucket() {
        KeyLine line = parkOnDisk();

        buckets.pack(line);
        assertThat(buckets.parked().lineOf(line.hash())).isNull();
        assertThat(bucket.readyCount()).isEqualTo(2);

        buckets.unpack(bucket, line.hash());
        assertThat(buckets.parked().lineOf(line.hash()).count()).isEqualTo(2);
        assertThat(bucket.readyCount()).isEqualTo(2);
    }

    @Test
    void aMessageThatReturnsToAPackedKeyFindsItsLine() {
        BucketEntry returning = test.entry("a", 0, 1);
        KeyLine line = parkOnDisk();
        buckets.pack(line);

        assertThat(buckets.lineFor(returning, false)).isInstanceOf(KeyLine.class);
    }

    @Test
    void aBucketNeedsNoLookupOnceItsLastParkedKeyIsResumed() {
        BucketEntry one = test.publish("a", 0, 1);
        BucketEntry other = test.publish("a", 0, 2);
        buckets.park(one.key(), true);
        buckets.park(other.key(), true);

        buckets.unpark(one.key());
        assertThat(bucket.mayHaveParked(other.key())).isTrue();

        buckets.unpark(other.key());
        assertThat(bucket.mayHaveParked(other.key())).isFalse();
        assertThat(bucket.hasBlockingKeys()).isFalse();
    }

    @Test
    void aBucketsFrontIsItsOldestMessageOfAnyTenant() {
        BucketEntry oldest = test.publish("a", 0, 1);
        BucketEntry next = test.publish("b", 0, 1);
        test.publish("a", 0, 2);
        assertThat(bucket.front().head()).isSameAs(oldest);

        test.take(oldest);

        assertThat(bucket.front().head()).isSameAs(next);
    }

    @Test
    void aLentBucketIsInThePool() {
        test.publish("a", 0, 1);
        Owner pool = buckets.turns().pool();
        assertThat(bucket.isLent()).isFalse();

        test.member.setLending(true, true);
        buckets.reassign(number -> test.member, 0);

        assertThat(bucket.isLent()).isTrue();
        assertThat(bucket.owner()).isSameAs(pool);
        assertThat(pool.hasInMemory()).isTrue();
    }

    @Test
    void aLentBucketStaysWithItsHolderButTakesNoMoreToOneThatMayNotBorrow() {
        test.deliver(test.publish("a", 0, 1));
        BucketEntry next = test.publish("a", 0, 2);
        assertThat(buckets.order().isOpen(bucket, next.position())).isTrue();

        test.member.setLending(true, false);
        buckets.reassign(number -> test.member, 0);

        assertThat(buckets.order().isOpen(bucket, next.position())).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMessageHasWaitedOnlySinceTheEndOfItsDelayAndAfterAPostponementSoHaveTheLaterOnes(boolean wasPostponed) {
        KeyLine line = parkOnDisk();
        assertThat(line.isRetry()).isFalse();
        assertThat(line.shared().delayedUntilMillis()).isEqualTo(Long.MIN_VALUE);

        buckets.unpark(line.hash());
        line.delayEnded(7_000, wasPostponed);

        assertThat(line.isRetry()).isTrue();
        assertThat(line.delayedUntilMillis()).isEqualTo(7_000);
        line.setDueRank(Turns.NOT_DUE);
        assertThat(line.delayedUntilMillis()).isEqualTo(wasPostponed ? 7_000 : Long.MIN_VALUE);
    }

    @Test
    void aMessageInMemoryIsARetryIfItWasDeliveredBefore() {
        BucketEntry entry = test.publish("a", 0, 1);
        assertThat(test.lineOf(entry).isRetry()).isFalse();

        entry.countReturn();

        assertThat(test.lineOf(entry).isRetry()).isTrue();
    }

    @Test
    void aMessageAwaitsItsOwnKeyOnlyWhileAnEarlierOneIsUnsettled() {
        BucketEntry first = test.publish("a", 0, 1);
        BucketEntry second = test.publish("a", 0, 1);
        assertThat(buckets.order().awaitsOwnKey(test.lineOf(first))).isFalse();

        test.deliver(first);

        assertThat(buckets.order().awaitsOwnKey(test.lineOf(second).front())).isTrue();
    }
}
