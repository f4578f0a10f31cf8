package io.jumpmq.broker.queue.elastic.turns;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When an owner wants a load, and which lines the load reads: mostly the oldest, but none waits for another's backlog. */
class LoadChoiceTest implements LoadChoice.Target {
    private static final int SHARE = 16;
    private static final long NO_HORIZON = 1_000_000;

    /** With this horizon, lines are chosen only by turn. */
    private static final long BEFORE_ALL = -1;

    private final TurnsUnderTest test = new TurnsUnderTest();

    /** The number of messages chosen from each line, by the position that gave the line its rank. */
    private final Map<Long, Integer> chosen = new TreeMap<>();

    @Override
    public RankedLine line(int id) {
        return test.lines.get(id);
    }

    @Override
    public int add(int lineId, int depth, long last) {
        int count = Math.min(depth, line(lineId).ready());
        return chosen.putIfAbsent(line(lineId).head(), count) == null ? count : 0;
    }

    private Set<Long> choose(int share, long horizon) {
        chosen.clear();
        new LoadChoice(test.turns, share, horizon, this).addFor(test.owner);
        return chosen.keySet();
    }

    private static List<Long> range(long from, int count) {
        return LongStream.range(from, from + count).boxed().toList();
    }

    /** A line with an early rank whose next message is far ahead in the log. */
    private RankedLine distant(long head, long dueRank) {
        RankedLine line = test.line(test.owner, "a", head, 1, false);
        line.offer(false, dueRank, 5_000 + head);
        return line;
    }

    @ParameterizedTest
    @CsvSource({"-1, 4", "9, 10", "1000, 16"})
    void anOwnerGetsItsOldestUpToTheHorizonButAtLeastAQuarterAndAtMostAllOfItsShare(long horizon, int count) {
        test.lines("a", 0, 40, false);

        assertThat(choose(SHARE, horizon)).containsExactlyElementsOf(range(0, count));
    }

    @ParameterizedTest
    @CsvSource({"6, 10", "14, 2", "16, 0"})
    void messagesInMemoryCountTowardsTheShare(int inMemory, int count) {
        test.lines("a", 0, inMemory, true);
        test.lines("a", 100, 40, false);

        assertThat(choose(SHARE, NO_HORIZON)).containsExactlyElementsOf(range(100, count));
    }

    @Test
    void eachOwnerOfALoadGetsItsOwnShare() {
        Owner other = new Owner(test.turns);
        test.lines("a", 0, 40, false);
        range(100, 40).forEach(head -> test.line(other, "a", head, 1, false));
        LoadChoice choice = new LoadChoice(test.turns, SHARE, NO_HORIZON, this);

        List.of(test.owner, other).forEach(choice::addFor);

        assertThat(chosen).hasSize(2 * SHARE);
    }

    @Test
    void aTenantBeyondTheHorizonGetsAQuarterOfItsEqualShare() {
        test.lines("old", 0, 40, false);
        test.lines("new", 1_000, 40, false);

        assertThat(choose(SHARE, 999))
                .hasSize(SHARE)
                .filteredOn(head -> head >= 1_000)
                .hasSize(2);
    }

    @Test
    void aTenantWithTheOldestMessagesGetsLittleMoreThanItsPartOfTheBacklog() {
        test.lines("old", 0, 2, true);
        test.lines("old", 10, 18, false);
        test.lines("new", 1_000, 60, false);

        assertThat(choose(SHARE, NO_HORIZON))
                .hasSize(14)
                .filteredOn(head -> head < 1_000)
                .hasSize(6);
    }

    @Test
    void manyTenantsTogetherGetAQuarterOfTheShareByTurn() {
        IntStream.range(0, 10).forEach(i -> test.lines("t" + i, 100L * i, 3, false));

        assertThat(choose(SHARE, BEFORE_ALL)).containsExactly(0L, 100L, 200L, 300L);
    }

    @Test
    void linesGetMessagesInProportionToTheirLengths() {
        test.line(test.owner, "a", 0, 10, false);
        test.line(test.owner, "a", 1, 30, false);
        test.line(test.owner, "a", 2, 120, false);

        choose(SHARE, BEFORE_ALL);

        assertThat(chosen).isEqualTo(Map.of(0L, 1, 1L, 3));
    }

    @Test
    void aDueLineIsLoadedWhereverItIsButDueLinesTakeOnlyASmallPart() {
        test.lines("a", 0, 40, false);
        distant(100, test.turns.dueRank(false));
        distant(101, test.turns.dueRank(false));

        assertThat(choose(SHARE, BEFORE_ALL)).containsExactly(0L, 1L, 2L, 100L);
    }

    @Test
    void aLineIsLoadedByTurnOnlyIfItRanksBeforeThoseInMemory() {
        RankedLine early = distant(0, Turns.NOT_DUE);
        test.lines("a", 10, 1, true);
        distant(20, Turns.NOT_DUE);
        test.lines("a", 100, 40, false);
        assertThat(choose(SHARE, BEFORE_ALL)).containsExactly(0L, 100L, 101L, 102L);

        early.withdraw();

        assertThat(choose(SHARE, BEFORE_ALL)).containsExactlyElementsOf(range(100, 4));
    }

    @ParameterizedTest
    @CsvSource({"1, 32", "9, 40"})
    void whileTheDiskLimitsALaneADistantLineIsLoadedAfterFourMissedRounds(int others, int missedTurns) {
        test.lines("a", 100, others, false);
        RankedLine served = test.lines.get(0);
        IntStream.range(0, 5).forEach(i -> test.serve(served));
        distant(0, Turns.NOT_DUE);

        IntStream.range(1, missedTurns).forEach(i -> test.serve(served));
        assertThat(choose(4, BEFORE_ALL)).containsExactly(100L);

        test.serve(served);
        assertThat(choose(4, BEFORE_ALL)).containsExactly(0L);
    }

    @ParameterizedTest
    @CsvSource({"0, 1, true", "8, 40, true", "9, 40, false", "2, 4, true", "3, 4, false", "0, 0, false"})
    void anOwnerWantsALoadOnceHalfOfWhatItCouldHaveInMemoryIsGone(int inMemory, int onDisk, boolean wants) {
        test.lines("a", 0, inMemory, true);
        test.lines("a", 100, onDisk, false);

        assertThat(test.owner.wantsLoad(SHARE)).isEqualTo(wants);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOwnerWithEnoughInMemoryWantsALoadForALineWhoseTurnItIs(boolean isDue) {
        test.lines("a", 100, SHARE, true);

        distant(isDue ? 200 : 0, isDue ? test.turns.dueRank(false) : Turns.NOT_DUE);

        assertThat(test.owner.wantsLoad(SHARE)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"8, false, true", "9, false, false", "9, true, true"})
    void aTenantOnDiskWaitsForItsTurnWhileManyOthersHaveMessagesInMemory(int others, boolean isFirst, boolean wants) {
        test.lines("disk", 0, isFirst ? 1 : 0, false);
        IntStream.range(0, others).forEach(i -> test.lines("t" + i, 100 + i, 1, true));
        test.lines("disk", 1, 1, false);

        assertThat(test.owner.wantsLoad(SHARE)).isEqualTo(wants);
    }
}
