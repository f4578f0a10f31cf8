package io.jumpmq.stats.balance;

import static io.jumpmq.stats.balance.Scenario.EVEN;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * How {@code x-balance=auto} and the queue's diagnosis of its backlog respond to the consumers of a {@link BalanceFleet}. The
 * seed is 101, or {@code -Dseed}.
 */
@Tag("slow")
class AutoBalanceTest {
    private static final long SEED = Long.getLong("seed", 101);
    private static final int SHARE = BucketShares.BUCKETS / BalanceFleet.CONSUMERS;

    private static int bucketsOfTheFirst(BalanceFleet fleet) {
        return fleet.snapshot().assignment().bucketsOf(BalanceFleet.id(0));
    }

    private static Verdict verdict(Scenario scenario, Balance balance) {
        return new BalanceFleet(scenario, balance, 20, SEED)
                .runUntil(30)
                .snapshot()
                .figures()
                .verdict();
    }

    @Test
    void theOthersServeAStalledMembersKeysAndItHasThemBackWhenItWorksAgain() {
        BalanceFleet fleet = new BalanceFleet(EVEN.withLoad(0.7), Balance.AUTO, 20, SEED).runUntil(10);
        fleet.setSpeed(0, 0);
        ElasticSnapshot stalled = fleet.runUntil(60).snapshot();
        assertThat(stalled.figures().verdict().member()).isEqualTo(BalanceFleet.id(0));
        assertThat(stalled.buckets())
                .filteredOn(bucket -> BalanceFleet.id(0).equals(bucket.owner()) && bucket.holder() == null)
                .hasSizeGreaterThan(SHARE / 2)
                .allMatch(bucket -> bucket.ready() < 5);

        fleet.setSpeed(0, 1);
        assertThat(bucketsOfTheFirst(fleet.runUntil(270))).isBetween(SHARE * 8 / 10, SHARE * 11 / 10);
        assertThat(fleet.p99(200, 270)).isLessThan(1);
    }

    @Test
    void balancingKeepsLatencyLowWithSlowMultiThreadedConsumersAndUnlimitedPrefetch() {
        Scenario pools = EVEN.withThreads(8).withTwoSlowConsumers();
        assertThat(new BalanceFleet(pools, Balance.AUTO, 0, SEED).runUntil(150).p99(120, 150))
                .isLessThan(2);
    }

    /**
     * A key's messages are processed one at a time, so each of the hottest keys can keep only one of its consumer's
     * threads busy. The balancer must leave other keys with that consumer, or the remaining consumers would be
     * overloaded.
     */
    @Test
    void keysThatAreTooHotForOneThreadDelayOnlyThemselves() {
        // More than half of the queued messages belong to the hot keys, so the test checks the 30th percentile of the
        // latency, which reflects the other keys.
        Scenario pools = EVEN.withThreads(8).withZipf(1.0).withLoad(0.9);
        assertThat(new BalanceFleet(pools, Balance.AUTO, 20, SEED).runUntil(120).percentile(30, 100, 120))
                .isLessThan(1);
    }

    @Test
    void anUnevenLoadMovesNoBucketsWhileAllConsumersKeepUp() {
        BalanceFleet fleet = new BalanceFleet(EVEN.withZipf(1.0).withLoad(0.3), Balance.AUTO, 20, SEED).runUntil(60);
        assertThat(fleet.percentOfBucketsMoved()).isZero();
    }

    @Test
    void theDiagnosisRecommendsFewerConsumersAtHalfLoad() {
        Verdict verdict = verdict(EVEN.withLoad(0.5), Balance.KEYS);
        assertThat(verdict.kind()).isEqualTo(Kind.KEEPS_UP);
        assertThat(verdict.neededConsumers()).isBetween(7, 8);
    }

    @Test
    void threadPoolsThatKeepUpNeedNoMoreConsumers() {
        assertThat(verdict(EVEN.withThreads(8), Balance.KEYS).neededConsumers())
                .isLessThanOrEqualTo(BalanceFleet.CONSUMERS);
    }

    @Test
    void anOverloadedQueueNeedsMoreConsumersInEveryBalanceMode() {
        for (Balance balance : Balance.values()) {
            Verdict verdict = verdict(EVEN.withLoad(1.3), balance);
            assertThat(verdict.kind()).as(balance.text()).isEqualTo(Kind.NEEDS_CONSUMERS);
            assertThat(verdict.neededConsumers()).as(balance.text()).isBetween(17, 22);
        }
    }

    @Test
    void theBacklogDiagnosisNamesASlowMember() {
        Verdict verdict = verdict(EVEN.withLoad(0.6).withTwoSlowConsumers(), Balance.KEYS);
        assertThat(verdict.kind()).isEqualTo(Kind.SLOW_MEMBER);
        assertThat(verdict.member()).isIn(BalanceFleet.id(0), BalanceFleet.id(1));
    }

    @Test
    void aKeyTooBusyForOneConsumerIsReportedAsHotInEveryBalanceMode() {
        for (Balance balance : Balance.values()) {
            Verdict verdict = verdict(EVEN.withZipf(1.3).withLoad(0.5), balance);
            assertThat(verdict.kind()).as(balance.text()).isEqualTo(Kind.HOT_KEY);
            assertThat(verdict.neededConsumers()).as(balance.text()).isLessThan(BalanceFleet.CONSUMERS);
        }
    }
}
