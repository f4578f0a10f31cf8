package io.jumpmq.broker.queue.elastic.turns;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which line a member is offered next: long and urgent lines, probes, free buckets, and the cost of tenants. */
class TurnsTest {
    private final TurnsUnderTest test = new TurnsUnderTest();
    private final Turns turns = test.turns;
    private final Owner owner = test.owner;

    private RankedLine line(String tenant, long head, int ready) {
        return test.line(owner, tenant, head, ready, true);
    }

    private RankedLine next(boolean isProbe) {
        return test.lines.get(turns.next(owner, isProbe));
    }

    private RankedLine next() {
        return next(false);
    }

    /** Ranks a line after a delivery from it, while its consumer has this many other deliveries. */
    private void advance(RankedLine line, int others) {
        line.advance(line.head() + 1);
        turns.rank(line, true, others);
        line.offer(true, Turns.NOT_DUE, line.head());
    }

    private RankedLine due(RankedLine line, boolean isUrgent) {
        line.offer(true, turns.dueRank(isUrgent), -1);
        return line;
    }

    @ParameterizedTest
    @CsvSource({"120, 1, true", "99, 1, true", "50, 3, true", "50, 2, false", "120, 0, false", "8, 100, false"})
    void aLongLineIsPreferredIfItWouldOutlastTheRestOfTheBacklog(int length, int others, boolean isPreferred) {
        line("a", 0, 1);
        RankedLine longest = line("a", 10, 99);
        RankedLine line = line("a", 20, length);
        advance(longest, 1);
        longest.withdraw();

        advance(line, others);

        assertThat(next() == line).isEqualTo(isPreferred);
    }

    @Test
    void aLineBecomesTheLongestWhenALongerOneMovesToAnotherMember() {
        line("a", 0, 1);
        RankedLine longest = line("a", 10, 99);
        RankedLine line = line("a", 20, 50);
        advance(longest, 1);
        turns.assign(longest, test.tenant("a"), new Owner(turns), 99);

        advance(line, 1);

        assertThat(next()).isSameAs(line);
    }

    @ParameterizedTest
    @CsvSource({"8, true", "9, false"})
    void onlyAShortLineKeepsTheOrderOfPublishing(int length, boolean staysFirst) {
        RankedLine line = line("a", 0, length);
        line("a", 50, 1);

        advance(line, 0);

        assertThat(next() == line).isEqualTo(staysFirst);
    }

    @Test
    void aLineThatWentBehindTheOthersStaysAheadOfLaterMessages() {
        List<RankedLine> failed = List.of(line("a", 0, 1), line("a", 1, 1), line("a", 2, 1));
        for (RankedLine line : failed) {
            turns.sendBehind(line);
            line.offer(true, Turns.NOT_DUE, line.head());
        }
        RankedLine later = line("a", 3, 1);

        for (RankedLine line : failed) {
            assertThat(next()).isSameAs(line);
            line.withdraw();
        }
        assertThat(next()).isSameAs(later);
    }

    @Test
    void anUrgentLineGoesBeforeOtherTenantsProbesAndMembers() {
        Owner other = new Owner(turns);
        test.line(other, "a", 0, 1, true);
        line("a", 100, 1);
        line("b", 50, 1);

        RankedLine urgent = due(line("b", 1, 1), true);

        assertThat(List.of(next(), next(true))).containsOnly(urgent);
        assertThat(turns.awake().next(false)).isSameAs(owner);
    }

    @Test
    void anUrgentLineOnDiskIsLoadedAlthoughOtherTenantsHaveMessagesInMemory() {
        Stream.of("a", "b", "c").forEach(tenant -> line(tenant, 0, 1));
        RankedLine line = test.line(owner, "d", 5, 1, false);
        assertThat(owner.wantsLoad(2)).isFalse();

        line.offer(false, turns.dueRank(true), 5);

        assertThat(owner.wantsLoad(2)).isTrue();
    }

    @Test
    void aProbeTakesTheNewestMessageOfAnyTenant() {
        RankedLine oldest = line("a", 0, 1);
        RankedLine newest = line("b", 9, 1);

        assertThat(List.of(next(), next(true))).containsExactly(oldest, newest);
    }

    @Test
    void aProbeFollowsALinesNewestMessage() {
        RankedLine line = line("a", 0, 2);
        line("a", 5, 1);

        line.offer(true, Turns.NOT_DUE, 9);

        assertThat(next(true)).isSameAs(line);
    }

    @Test
    void aMemberIsWokenForALineOnDisk() {
        test.line(owner, "a", 0, 1, false);

        assertThat(turns.awake().next(false)).isSameAs(owner);
        assertThat(turns.busyOwners()).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lanesTakeMemoryOnlyWhileTheyHaveMessages(boolean isFree) {
        turns.setFree(isFree);
        RankedLine line = line("a", 0, 1);
        assertThat(turns.footprint()).isGreaterThan(isFree ? 1_000 : 500);

        turns.assign(line, test.tenant("a"), owner, 0);

        assertThat(turns.footprint()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLineKeepsItsMissedTurnsOnlyWhenItMovesBetweenThePoolAndAMember(boolean isFree) {
        turns.setFree(isFree);
        RankedLine served = line("a", 0, 9);
        RankedLine moving = test.line(isFree ? turns.pool() : new Owner(turns), "a", 1, 1, true);
        IntStream.range(0, 3).forEach(i -> test.serve(served));

        turns.assign(moving, test.tenant("a"), owner, 1);

        assertThat(moving.lane().turns() - moving.waitsSince()).isEqualTo(isFree ? 3 : 0);
    }

    @Test
    void withFreeBucketsATenantsTurnAtAMemberCountsAtThePoolToo() {
        turns.setFree(true);
        RankedLine own = line("a", 0, 9);
        test.line(turns.pool(), "a", 1, 9, true);
        RankedLine other = test.line(turns.pool(), "b", 2, 9, true);
        assertThat(next()).isSameAs(own);

        test.serve(own);

        assertThat(next()).isSameAs(other);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withFreeBucketsAMemberTakesATenantsOldestLineFromThePoolOrItsOwn(boolean isInPool) {
        turns.setFree(true);
        test.line(isInPool ? owner : turns.pool(), "a", 9, 1, true);

        RankedLine oldest = test.line(isInPool ? turns.pool() : owner, "a", 0, 1, true);

        assertThat(next()).isSameAs(oldest);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withFreeBucketsAMemberSkipsALineThatItIsOfferedSixteenTimesInARow(boolean areDue) {
        turns.setFree(true);
        RankedLine first = test.line(turns.pool(), "a", 0, 99, true);
        assertThat(IntStream.range(0, 16).mapToObj(i -> next()).toList()).containsOnly(first);
        RankedLine second = test.line(turns.pool(), "a", 1, 1, true);
        if (areDue) {
            List.of(first, second).forEach(line -> due(line, false));
        }

        assertThat(IntStream.range(0, 15).mapToObj(i -> next()).toList()).containsOnly(first);
        assertThat(next()).isSameAs(second);
    }

    @Test
    void tenantsShareAMembersTimeAndNotItsDeliveries() {
        RankedLine slow = line("slow", 0, 999);
        line("fast", 1, 999);
        for (int i = 0; i < 100; i++) {
            turns.took(test.tenant("slow"), 299);
            turns.took(test.tenant("fast"), 99);
        }
        assertThat(test.tenant("slow").cost()).isBetween(1.45, 1.55);
        int ofSlow = 0;

        for (int i = 0; i < 40; i++) {
            RankedLine line = next();
            ofSlow += line == slow ? 1 : 0;
            test.serve(line);
        }

        assertThat(ofSlow).isBetween(9, 11);
    }

    @Test
    void aMemberTakesItsOwnAndLentLinesByTurns() {
        RankedLine own = line("a", 0, 9);
        RankedLine lent = test.line(turns.pool(), "a", 5, 9, true);

        assertThat(Stream.generate(this::next).limit(4)).containsExactly(lent, own, lent, own);
    }

    @Test
    void aMemberWithoutLinesOfItsOwnTakesOnlyLentOnes() {
        RankedLine lent = test.line(turns.pool(), "a", 5, 9, true);

        assertThat(Stream.generate(this::next).limit(2)).containsOnly(lent);
    }

    @Test
    void aMemberThatMayNotBorrowTakesOnlyItsOwnLines() {
        RankedLine own = line("a", 5, 9);
        test.line(turns.pool(), "a", 0, 9, true);

        assertThat(owner.setLending(false, false)).isTrue();

        assertThat(Stream.generate(this::next).limit(2)).containsOnly(own);
        assertThat(owner.setLending(false, false)).as("a change").isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUrgentLineDoesNotWaitForItsTurnBetweenOwnAndLentOnes(boolean isLent) {
        test.line(isLent ? owner : turns.pool(), "a", 0, 9, true);

        RankedLine urgent = due(test.line(isLent ? turns.pool() : owner, "a", 5, 9, true), true);

        assertThat(Stream.generate(this::next).limit(2)).containsOnly(urgent);
    }

    @Test
    void aMemberIsFullFromItsFirstDeliveryUntilItHasRoomOrAnotherConsumer() {
        owner.received(1_000);
        owner.received(2_000);
        assertThat(owner.fullSinceMillis()).isEqualTo(1_000);

        owner.setActive(null);

        assertThat(owner.fullSinceMillis()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void offersOfAnotherLineEndAStreak() {
        IntStream.range(0, 15).forEach(unused -> owner.repeats(1));

        assertThat(IntStream.range(0, 15)).noneMatch(unused -> owner.repeats(2));
        assertThat(owner.repeats(2)).isTrue();
    }
}
