package io.jumpmq.broker.queue.elastic;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** When a long line lets the others go first, and where a due retry is ranked. */
class BucketRanksTest {
    private final BucketInts slots = new BucketInts(16);
    private final BucketRanks ranks = new BucketRanks(new ElasticMember("", slots));
    private final ElasticMember member = new ElasticMember("m", slots);
    private int lines;

    private SharedLine line(int messages) {
        SharedLine line = new SharedLine(new BucketLine(lines, member), null, lines++);
        line.counted = messages;
        member.ready += messages;
        return line;
    }

    /** Ranks a new line by its oldest message, and offers it to the member. */
    private SharedLine waitingFrom(long position) {
        SharedLine line = line(1);
        ranks.update(line, position, false);
        member.inMemory.put(line.id, line.rank);
        return line;
    }

    @Test
    void theLongestLineYieldsOnlyIfNothingElseIsInFlight() {
        SharedLine shorter = line(20);
        SharedLine longest = line(30);
        assertThat(ranks.yields(shorter, 0)).isTrue();

        assertThat(ranks.yields(longest, 1)).isFalse();
        assertThat(ranks.yields(shorter, 1)).isTrue();
        assertThat(ranks.yields(longest, 0)).isTrue();
    }

    @Test
    void ofTwoEquallyLongLinesEachCountsAsTheLongest() {
        List<SharedLine> both = List.of(line(20), line(20));

        assertThat(both).noneMatch(line -> ranks.yields(line, 1));
    }

    @Test
    void aShorterLineDoesNotYieldIfItWouldOutlastTheBacklog() {
        ranks.yields(line(40), 1);
        SharedLine third = line(20);

        assertThat(ranks.yields(third, 2)).isTrue();
        assertThat(ranks.yields(third, 3)).isFalse();
    }

    @Test
    void aLineThatHasMovedToAnotherMemberIsNoLongerTheLongest() {
        SharedLine moved = line(30);
        ranks.yields(moved, 1);

        moved.bucket.owner = new ElasticMember("other", slots);

        assertThat(ranks.yields(line(20), 1)).isFalse();
    }

    @Test
    void retriesAreSpacedAmongTheWaitingLinesAndTheRestGoBeforeLaterMessages() {
        waitingFrom(100);
        waitingFrom(105);
        List<SharedLine> retries = List.of(line(1), line(1), line(1));

        retries.forEach(retry -> ranks.retry(retry, member, 6));

        assertThat(retries).extracting(retry -> retry.rank).containsExactly(99L, 105L, 106L);
        assertThat(waitingFrom(106).rank).isGreaterThan(106);
    }
}
