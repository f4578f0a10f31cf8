package io.jumpmq.broker.queue.elastic.turns;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member that keeps missing its turns under a limit is found, with one waiting line for each missed turn. */
class OvertakingTest {
    private final TurnsUnderTest test = new TurnsUnderTest();
    private final Owner fast = new Owner(test.turns);
    private final RankedLine served = test.line(fast, "a", 0, 100, true);

    private List<Overtaking> sampleAfter(int deliveries, boolean isAtLimit) {
        IntStream.range(0, deliveries).forEach(i -> test.serve(served));
        return Overtaking.sample(test.turns, test.restraints, List.of(test.owner, fast), isAtLimit);
    }

    private void limitTenant() {
        test.tenant("a").awaitTrial(1_000);
        test.restraints.holdsBack(test.tenant("a"), 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberIsOvertakenOnceItHasMissedFourOfItsTurnsSinceItBeganToWait(boolean isTenantsLimit) {
        if (isTenantsLimit) {
            limitTenant();
        }
        sampleAfter(20, !isTenantsLimit);
        test.lines("a", 1, 2, true);
        test.lines("a", 3, 8, false);

        assertThat(sampleAfter(0, !isTenantsLimit)).isEmpty();
        assertThat(sampleAfter(7, !isTenantsLimit)).isEmpty();
        assertThat(sampleAfter(1, !isTenantsLimit))
                .containsExactly(new Overtaking(test.owner, fast, List.of(1, 2, 3, 4)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberThatHasHadATurnSinceTheLastSampleIsNotOvertaken(boolean isTenantsLimit) {
        if (isTenantsLimit) {
            limitTenant();
        }
        RankedLine own = test.line(test.owner, "a", 1, 5, true);
        sampleAfter(0, !isTenantsLimit);

        test.serve(own);

        assertThat(sampleAfter(20, !isTenantsLimit)).isEmpty();
        assertThat(sampleAfter(0, !isTenantsLimit)).hasSize(1);
    }

    @Test
    void withoutALimitASlowMemberIsNotOvertaken() {
        test.lines("a", 1, 5, true);
        sampleAfter(0, false);

        assertThat(sampleAfter(20, false)).isEmpty();
    }

    @Test
    void aMemberWithoutADeliverableLineIsNotOvertaken() {
        limitTenant();
        test.line(test.owner, "a", 1, 5, true).withdraw();
        sampleAfter(0, true);

        assertThat(sampleAfter(20, true)).isEmpty();
    }

    @Test
    void theWaitingLinesComeFromAsManyTenantsAsNeeded() {
        Stream.of("a", "b", "c").forEach(tenant -> test.lines(tenant, test.lines.size(), 2, true));
        sampleAfter(0, true);

        assertThat(sampleAfter(8, true).get(0).lineIds()).containsExactly(1, 2, 3, 4);
    }
}
