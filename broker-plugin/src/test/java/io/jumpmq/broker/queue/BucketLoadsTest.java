package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which paged-out messages an elastic queue loads, for whom, and with how much memory. */
class BucketLoadsTest {
    private PagedBuckets test = new PagedBuckets(2);

    private static PagedBuckets withLoadsOf(int messages, int members) {
        return new PagedBuckets(members, false, PagedBuckets.capacities(1_000, messages), new BucketLog());
    }

    /** Publishes this many messages with each name, pages out all, and returns the line of the first. */
    private SharedLine onDisk(int count, String... names) {
        SharedLine line = test.lineOf(test.publish(count, names));
        test.paging.pageOut(0);
        return line;
    }

    private void took(int count) {
        IntStream.range(0, count).forEach(i -> test.loads.tookOldest());
    }

    @ParameterizedTest
    @ValueSource(strings = {"member", "get", "drop"})
    void aRequestLastsUntilItsLoadStarts(String purpose) {
        SharedLine line = onDisk(1, "t.0.a");
        assertThat(test.loads.isAsked()).isFalse();

        switch (purpose) {
            case "member" -> test.loads.supply(test.members.get(0));
            case "get" -> test.loads.supplyGet(line, true);
            default -> test.loads.supplyOldest(true);
        }
        assertThat(test.loads.isAsked()).isTrue();

        assertThat(test.load()).containsExactly(0);
        assertThat(test.loads.isAsked()).isFalse();
        assertThat(test.loads.isIdle()).isTrue();
    }

    @Test
    void theMembersWithABacklogShareHalfOfTheMemoryEqually() {
        onDisk(50, "t.0.a", "t.1.a");
        test.output.keepBytes = 40 * test.pager.messageBytes();

        List<Integer> read = test.loadForMembers();

        assertThat(read).hasSize(20).contains(0, 9, 50, 59);
    }

    @Test
    void aLoadForManyMembersReadsAtMostFourMegabytesAndTheNextServesTheRest() {
        test = new PagedBuckets(8);
        String body = "x".repeat(1_000_000);
        for (int bucket = 0; bucket < 8; bucket++) {
            test.publish(PagedBuckets.message("t." + bucket + ".a", body), QueueEntry.NEVER);
        }
        test.paging.pageOut(0);

        assertThat(test.loadForMembers()).containsExactly(0, 1, 2, 3);
        assertThat(test.load()).containsExactly(4, 5, 6, 7);
    }

    @Test
    void aMemberAsksAgainIfTheLoadEndedBeforeItsMessages() {
        onDisk(2, "t.0.a", "t.1.a");
        test.log.maxMessages = 2;

        assertThat(test.loadForMembers()).containsExactly(0, 1);
        assertThat(test.loads.isAsked()).isTrue();

        assertThat(test.load()).containsExactly(2, 3);
        assertThat(test.loads.isAsked()).isFalse();
    }

    @Test
    void aLoadForAGetMakesNoMemberAskAgain() {
        onDisk(2, "t.0.a", "t.1.a");
        test.loadForMembers();
        test.takeAllInMemory();

        test.loads.supplyGet(onDisk(1, "t.0.a"), true);
        test.load();

        assertThat(test.loads.isAsked()).isFalse();
    }

    @Test
    void theLoadsOfAllMembersMoveThroughTheLogTogether() {
        test = withLoadsOf(16, 2);
        onDisk(1, IntStream.range(0, 80).mapToObj(i -> "t." + i + ".a").toArray(String[]::new));

        List<Integer> first = test.loadForMembers();
        test.takeAllInMemory();
        List<Integer> second = test.loadForMembers();

        assertThat(first).as("three quarters of both shares").hasSize(25).endsWith(24);
        assertThat(second)
                .as("as far beyond the middle of the first")
                .hasSize(12)
                .endsWith(36);
    }

    @Test
    void aSingleGetLoadsOneMessageAndARunOfGetsLoadsAhead() {
        SharedLine line = onDisk(30, "t.0.a");

        for (int[] takenAndRead : new int[][] {{0, 1}, {1, 3}, {3, 7}, {0, 1}}) {
            took(takenAndRead[0]);
            test.loads.supplyGet(line, true);
            assertThat(test.load()).hasSize(takenAndRead[1]);
            test.takeAllInMemory();
        }
    }

    @Test
    void aGetLoadsTheLineThatItWaitsForAlthoughOthersAreOlder() {
        onDisk(1, "t.0.a");

        test.loads.supplyGet(onDisk(1, "t.1.a"), true);

        assertThat(test.load()).contains(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRunOfGetsOrDropsDividesItsLoadAmongTheOldestLines(boolean isGet) {
        SharedLine line = onDisk(10, "t.0.a", "t.1.a", "t.2.a");
        took(4);

        if (isGet) {
            test.loads.supplyGet(line, true);
        } else {
            test.loads.supplyOldest(true);
        }

        assertThat(test.load()).hasSizeBetween(7, isGet ? 9 : 7).contains(0, 1, 2, 10, 11, 20, 21);
    }

    @Test
    void aRunOfDropsLoadsTheOldMessagesOfParkedKeysToo() {
        test.buckets.park(test.publish(5, "t.0.a").key(), true);
        test.buckets.park(test.publish(5, "t.1.a").key(), true);
        onDisk(5, "t.2.a");
        took(3);

        test.loads.supplyOldest(true);

        assertThat(test.load()).hasSizeLessThanOrEqualTo(7).contains(0, 1, 5, 6, 10);
    }

    @Test
    void aRunOfDropsLoadsUnsortedMessagesAlthoughTheirTenantHasNoFreeLine() {
        test = new PagedBuckets(1, true, PagedBuckets.capacities(2, 100), new BucketLog());
        List<SharedLine> lines = List.of(test.lineOf(test.publish("t.0.a")), test.lineOf(test.publish("t.1.a")));
        int first = (int) test.publish(10, "t.2.a").position();
        test.publish(1, "u.0.a", "u.1.a");
        lines.forEach(test::take);
        took(2);

        test.loads.supplyOldest(true);

        assertThat(test.load()).containsExactly(first, first + 1, first + 2, first + 3, first + 4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withoutMemoryALoadStartsOnlyIfItsMessagesCannotPileUp(boolean isGet) {
        SharedLine line = onDisk(3, "t.0.a");
        Consumer<Boolean> ask = isGet ? may -> test.loads.supplyGet(line, may) : test.loads::supplyOldest;
        test.output.hasMemory = false;

        for (int round = 0; round < 2; round++) {
            ask.accept(true);
            assertThat(test.load()).isEmpty();
            assertThat(test.loads.isIdle()).isFalse();

            ask.accept(false);
            assertThat(test.load()).containsExactly(round);
            assertThat(test.loads.isIdle()).isTrue();
            test.takeAllInMemory();
        }
    }

    @Test
    void aReservationNamesTheMemoryThatCannotBePagedOutPlusOneMessage() {
        onDisk(3, "t.0.a");
        test.loads.supply(test.members.get(0));

        test.loads.start(5_000);

        assertThat(test.output.lastOutstandingBytes).isEqualTo(5_000 + test.pager.messageBytes());
    }

    @Test
    void loadsContinueByThemselvesUntilTheyFindTheKeyBehindABusyOne() {
        test = withLoadsOf(4, 1);
        test.publish(20, "t.0.a");
        SharedLine line = onDisk(1, "t.0.b");
        test.loadForMembers();
        test.deliver(line);
        test.loadForMembers();

        for (int loads = 0; loads < 10 && test.loads.isAsked(); loads++) {
            assertThat(test.load()).hasSizeBetween(1, 4);
        }

        assertThat(line.next().headPosition()).isEqualTo(20);
        assertThat(test.loads.isAsked()).isFalse();
    }

    @Test
    void aLoadThatFindsNothingToReadReleasesItsMemory() {
        SharedLine line = test.lineOf(test.publish("t.0.a"));
        test.publish(4, "t.1.a");
        test.paging.pageOut(4L * line.head().footprint());
        test.loads.supplyGet(line, true);

        assertThat(test.load()).isEmpty();
        assertThat(test.storage.reservedBytes()).isZero();
    }
}
