package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The work that the balancer attributes to a bucket. */
class BucketDemandTest {
    private final BucketDemand demand = new BucketDemand();

    private boolean round(int completed, int pending, double weight) {
        for (int i = 0; i < completed; i++) {
            demand.completed();
        }
        return demand.endRound(pending, 2_000, weight);
    }

    private void took(int messages, double cost) {
        for (int i = 0; i < messages; i++) {
            demand.took(cost);
        }
    }

    @Test
    void theLoadIsTheRateOfArrivalsAndNotOfCompletions() {
        round(10, 30, 1);
        assertThat(demand.load()).isEqualTo(20);

        round(25, 15, 1);
        assertThat(demand.load()).isEqualTo(5);
        assertThat(demand.backlog()).isEqualTo(15);
    }

    @Test
    void aRoundMovesTheRateByItsWeight() {
        round(40, 0, 1);

        round(80, 0, 0.25);

        assertThat(demand.load()).isEqualTo(25);
    }

    @Test
    void aRoundHasWorkIfMessagesWereCompletedOrRemain() {
        assertThat(round(1, 0, 1)).isTrue();
        assertThat(round(0, 1, 1)).isTrue();
        assertThat(round(0, 0, 1)).isFalse();
    }

    @Test
    void slowMessagesRaiseTheLoadAndTheBacklog() {
        round(0, 20, 1);

        took(2, 5);

        assertThat(demand.cost()).as("with two average messages as the prior").isEqualTo(3);
        assertThat(demand.load()).isEqualTo(30);
        assertThat(demand.backlog()).isEqualTo(60);
    }

    @Test
    void theCostFollowsTheRecentMessages() {
        took(5_000, 10);
        assertThat(demand.cost()).isBetween(8.0, 10.0);

        took(5_000, 1);
        assertThat(demand.cost()).isBetween(0.99, 1.1);
    }

    @Test
    void aPauseOfTheConsumerCountsOnlyAsOneSlowMessage() {
        took(1, 1_000_000);

        assertThat(demand.cost()).isLessThan(20);
    }

    @Test
    void aStuckBucketCausesNoWork() {
        round(0, 20, 1);
        assertThat(demand.isStuck()).isFalse();

        demand.setStuck(true);

        assertThat(demand.isStuck()).isTrue();
        assertThat(demand.load()).isZero();
        assertThat(demand.backlog()).isZero();
    }

    @Test
    void aBucketIsPinnedOnlyUntilTheGivenTime() {
        assertThat(demand.isPinned(0)).isFalse();

        demand.pin(1_000);

        assertThat(demand.isPinned(999)).isTrue();
        assertThat(demand.isPinned(1_000)).isFalse();
    }
}
