package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which messages of an elastic queue stay in memory, and what the queue knows about the others. */
class BucketPagingTest {
    /** The memory that one message takes. */
    private final long size = new PagedBuckets(1).publish("t.0.a").footprint();

    private PagedBuckets test = new PagedBuckets(3);

    @Test
    void nothingIsPagedOutUntilTheLimitIsExceededAndThenHalfOfTheLimitStays() {
        test.publish(10, "t.0.a");

        test.paging.pageOut(10 * size);
        assertThat(test.inMemory()).hasSize(10);

        test.paging.pageOut(8 * size);
        assertThat(test.inMemory()).containsExactly(0, 1, 2, 3);

        test.paging.pageOut(4 * size);
        assertThat(test.inMemory()).hasSize(4);
    }

    @Test
    void loadedMessagesCountTowardsTheLimit() {
        test.publish(10, "t.0.a");
        test.paging.pageOut(0);
        assertThat(test.loadForMembers()).hasSize(10);

        test.paging.pageOut(8 * size);

        assertThat(test.inMemory()).hasSize(4);
    }

    @Test
    void purgedMessagesDoNotCountTowardsTheLimit() {
        test.publish(5, "t.0.a");
        test.paging.pageOut(4 * size);
        test.buckets.forEachLine(line -> {
            line.takeFromMemory(entry -> {});
            line.pagedOut().clear();
            test.buckets.changed(line);
        });
        test.paging.clear();
        test.publish(4, "t.0.a");

        test.paging.pageOut(4 * size);

        assertThat(test.inMemory()).hasSize(4);
        assertThat(test.pager.count()).isZero();
    }

    @Test
    void theFirstMessagesOfAllLinesStay() {
        test.publish(6, "t.0.a", "t.3.a");

        test.paging.pageOut(8 * size);

        assertThat(test.inMemory()).containsExactly(0, 1, 6, 7);
    }

    @Test
    void theOldestOfTheFirstMessagesStays() {
        SharedLine line = test.lineOf(test.publish(1, "t.0.a", "t.3.a", "t.0.a", "t.6.a"));
        test.take(line);

        test.paging.pageOut(2 * size);

        assertThat(test.inMemory()).containsExactly(1);
    }

    @Test
    void membersShareTheMemoryEquallyAsFarAsTheyNeedIt() {
        test.publish(20, "t.0.a", "t.1.a");
        test.publish(2, "t.2.a");

        test.paging.pageOut(20 * size);

        assertThat(test.inMemory()).containsExactly(0, 1, 2, 3, 20, 21, 22, 23, 40, 41);
    }

    @Test
    void messagesThatCannotBeDeliveredSoonLeaveFirst() {
        test.publish("t.0.a");
        test.paging.pageOut(0);
        test.publish(8, "t.0.a");
        test.buckets.park(test.publish("t.1.p").key(), true);
        test.publish(2, "t.2.a");

        test.paging.pageOut(10 * size);

        assertThat(test.inMemory()).containsExactly(10, 11);
    }

    @Test
    void aLongBacklogOnDiskLeavesTheOtherMembersSomeMemoryUnlessNoneIsGranted() {
        test.publish((int) size, "t.0.a");
        test.paging.pageOut(0);
        test.publish("t.1.a");

        test.paging.pageOut(1);
        assertThat(test.inMemory()).hasSize(1);

        test.paging.pageOut(0);
        assertThat(test.inMemory()).isEmpty();
    }

    @Test
    void aMessageBehindMoreThanFitsIntoMemoryIsPagedOutAtOnce() {
        test.output.keepBytes = 5 * size;
        test.publish(4, "t.0.a");
        test.paging.pageOut(0);

        test.publish(3, "t.0.a");
        test.publish("t.3.a");

        assertThat(test.inMemory()).containsExactly(4, 5, 7);
    }

    @Test
    void withoutMembersAMessageBehindAPagedOutOneIsPagedOutAtOnce() {
        test = new PagedBuckets(0);
        test.publish("t.0.a");
        test.paging.pageOut(0);

        test.publish(1, "t.0.a", "t.1.a");

        assertThat(test.inMemory()).containsExactly(2);
    }

    @ParameterizedTest
    @CsvSource({"4, 4", "1, 2"})
    void messagesThatStepAsideStayInMemoryOnlyWithinTheLimit(int limit, int staying) {
        test.output.keepBytes = limit * size;
        test.deliver(test.lineOf(test.publish(4, "t.0.a")));

        test.publish("t.0.b");

        assertThat(test.inMemory()).hasSize(staying).contains(1, 4);
    }

    @Test
    void onlyTheFirstMessageOfAParkedKeyStaysInMemory() {
        test.buckets.park(test.publish(3, "t.0.a").key(), true);

        assertThat(test.inMemory()).containsExactly(0);
    }

    @Test
    void theExpiryOfTheOldestMessageIsKnownAndThatOfTheOthersIsNeverOverestimated() {
        LongStream.of(5_000, 2_000, 9_000).forEach(this::publishExpiringAt);
        test.paging.pageOut(0);
        assertThat(test.paging.expiresAtMillis(0)).isEqualTo(5_000);
        assertThat(test.paging.expiresAtMillis(1)).isEqualTo(2_000);
        test.loadForMembers();
        test.takeAllInMemory();

        LongStream.of(30_000, 20_000).forEach(this::publishExpiringAt);
        test.paging.pageOut(0);

        assertThat(test.paging.expiresAtMillis(3)).isEqualTo(30_000);
        assertThat(test.paging.expiresAtMillis(4)).isEqualTo(20_000);
    }

    private void publishExpiringAt(long millis) {
        test.publish(PagedBuckets.message("t.0.a", "body"), millis);
    }

    @Test
    void aNewLeaderMustLoadAMessageToLearnItsExpiryAndMarksThoseThatMayHaveBeenDelivered() {
        test.publish(3, "t.0.a");
        test = new PagedBuckets(1, false, Capacities.DEFAULT, test.log);

        test.paging.recover(test.log.recovered(1));

        assertThat(test.paging.expiresAtMillis(0)).isNegative();
        test.loadForMembers();
        MessageLine line = test.buckets.oldest();
        assertThat(List.of(test.take(line), test.take(line), test.take(line)))
                .map(BucketEntry::redelivered)
                .containsExactly(true, true, false);
    }

    @Test
    void aMessageThatIsRemovedDuringItsLoadDoesNotReturn() {
        SharedLine line = test.lineOf(test.publish(2, "t.0.a"));
        test.paging.pageOut(0);
        test.loads.supply(test.members.get(0));
        test.loads.start(0);

        assertThat(test.paging.takePagedOut(line, test.log.kept.get(0L))).isNotNull();
        test.loads.loaded(test.log.answers.remove());

        assertThat(test.inMemory()).containsExactly(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnreadableMessageIsSkippedOrStopsOnlyItsOwnLine(boolean stops) {
        SharedLine line = test.lineOf(test.publish(2, "t.0.a", "t.3.a"));
        test.paging.pageOut(0);
        test.log.damaged.add(0L);
        test.log.stopsAtDamage = stops;

        test.loadForMembers();

        assertThat(test.inMemory()).containsExactly(1, 2, 3);
        assertThat(line.isStopped()).isEqualTo(stops);
        assertThat(test.pager.isStopped()).isEqualTo(stops);
        assertThat(test.pager.count()).isEqualTo(stops ? 1 : 0);
        assertThat(test.buckets.firstPosition()).isEqualTo(stops ? 0 : 1);
    }

    @Test
    void aLineStopsOnlyAtTheFirstOfItsUnreadableMessages() {
        SharedLine line = test.lineOf(test.publish(3, "t.0.a"));
        test.paging.pageOut(0);
        test.log.damaged.addAll(List.of(0L, 2L));
        test.log.stopsAtDamage = true;

        test.loadForMembers();

        assertThat(line.isStopped()).isTrue();
        assertThat(line.count()).isEqualTo(3);
    }

    @Test
    void withoutAFreeLineANewMessageWaitsOnDiskButARequeuedOneDoesNot() {
        test = new PagedBuckets(1, true, PagedBuckets.capacities(2, 10), new BucketLog());
        BucketEntry delivered = test.take(test.lineOf(test.publish("t.0.a")));
        BucketEntry second = test.publish(1, "t.1.a", "t.2.a");
        BucketEntry same = test.publish("t.2.a");
        BucketEntry last = test.publish("t.3.a");
        assertThat(test.inMemory()).hasSize(3).contains((int) same.position());

        test.paging.add(delivered, false);
        assertThat(test.inMemory()).hasSize(4).contains((int) delivered.position());
        assertThat(test.load()).isEmpty();

        test.take(test.lineOf(delivered));
        test.take(test.lineOf(second));
        assertThat(test.load()).containsExactly((int) last.position());
        assertThat(test.lineOf(last).head().key()).isEqualTo(last.key());
        assertThat(test.loads.isAsked()).isFalse();
    }
}
