package io.jumpmq.broker.queue.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.retry.OutageEvidence.Marks;
import io.jumpmq.broker.queue.retry.OutageEvidence.Streak;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which failures and successes show an outage. Keys are numbered from 0. */
class OutageEvidenceTest {
    private static final long START = 1_000_000;

    private final OutageEvidence evidence = new OutageEvidence();
    private final Streak consumers = evidence.ofConsumers;
    private final List<Marks> keys = Stream.generate(Marks::new).limit(10).toList();
    private long now = START;

    private void fail(int... ids) {
        for (int id : ids) {
            evidence.failed(consumers, id, keys.get(id), false, now);
        }
    }

    private void failUrgently(int... ids) {
        for (int id : ids) {
            evidence.failed(consumers, id, keys.get(id), true, now);
        }
    }

    private void failGet(int id) {
        evidence.failed(evidence.ofGets, id, keys.get(id), false, now);
    }

    private void succeed(int times) {
        for (int i = 0; i < times; i++) {
            evidence.succeeded(null);
        }
    }

    @Test
    void fiveKeysAreAnOutageAtThe150thFailureInARow() {
        for (int i = 0; i < 149; i++) {
            fail(i % 10);
        }
        assertThat(consumers.isOutage()).isFalse();
        assertThat(consumers.missingFailures()).isOne();

        fail(0);
        assertThat(consumers.isOutage()).isTrue();
    }

    @Test
    void fiveKeysAreAnOutageFromTheirFirstFailureOnceNothingHasSucceededForFiveSeconds() {
        fail(0);
        now += 4_999;
        fail(1, 2, 3, 4);
        assertThat(consumers.isOutage()).isFalse();

        now++;
        fail(4);
        assertThat(consumers.sinceMillis()).isEqualTo(START);
    }

    @Test
    void fourKeysAreNeverAnOutage() {
        for (int i = 0; i < 200; i++, now += 1_000) {
            failUrgently(i % 4);
        }

        assertThat(consumers.isOutage()).isFalse();
    }

    @Test
    void aSuccessEndsTheOutageAndItsEvidence() {
        failUrgently(0, 1, 2, 3, 4);
        failGet(5);
        assertThat(consumers.isOutage()).isTrue();
        assertThat(consumers.isEmpty()).isFalse();

        succeed(1);
        assertThat(List.of(consumers, evidence.ofGets)).allMatch(Streak::isEmpty);

        failUrgently(0, 1, 2, 3);
        assertThat(consumers.isOutage()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"4, true", "5, false"})
    void aKeyThatHasFailedBesideFiveSuccessesIsNoEvidence(int successes, boolean isOutage) {
        succeed(7);
        fail(0);
        succeed(successes);

        failUrgently(0, 1, 2, 3, 4);

        assertThat(consumers.isOutage()).isEqualTo(isOutage);
    }

    @ParameterizedTest
    @CsvSource({"0, true", "8, false", "9, false"})
    void keysAreEvidenceAgainOnlyAfterOneHasRecoveredFromAnOutage(int recovered, boolean isOutage) {
        failUrgently(0, 1, 2, 3, 4, 5);
        succeed(5);
        fail(8);

        evidence.succeeded(keys.get(recovered));
        failUrgently(1, 2, 3, 4, 5);

        assertThat(consumers.isOutage()).isEqualTo(isOutage);
    }

    @Test
    void anExcludedTenantIsNotAmongTheFive() {
        fail(0, 1, 2, 3);
        consumers.exclude(0);

        failUrgently(4);
        assertThat(consumers.isOutage()).isFalse();
        failUrgently(5);
        assertThat(consumers.isOutage()).isTrue();
    }

    @Test
    void theFailuresOfTheOnlyTenantAreExcludedWithIt() {
        fail(0, 0);
        consumers.exclude(0);

        assertThat(consumers.isEmpty()).isTrue();
    }

    @Test
    void getsCountAsOneSuccessAfterFailedGetsAndSayNothingAboutConsumers() {
        Marks key = keys.get(0);
        failGet(0);
        fail(1);
        evidence.fetched(null);
        assertThat(evidence.ofGets.isEmpty()).isTrue();
        assertThat(consumers.isEmpty()).isFalse();

        consumers.end();
        evidence.fetched(null);
        assertThat(evidence.isUndecided(key)).isTrue();

        failGet(0);
        evidence.fetched(null);
        assertThat(evidence.isUndecided(key)).isFalse();
    }

    @Test
    void anOutageDecidesWhyAKeyHasFailed() {
        failUrgently(0, 1, 2, 3, 4);

        assertThat(evidence.isUndecided(keys.get(0))).isFalse();
    }

    @Test
    void onlyTheFirstRetryAfterAnOutageIsEarly() {
        Marks key = keys.get(0);
        failUrgently(0, 1, 2, 3, 4);
        assertThat(evidence.isEarly(key, true)).isFalse();

        succeed(1);
        assertThat(evidence.isEarly(key, false)).isTrue();

        fail(0);
        assertThat(evidence.isEarly(key, true)).isFalse();
    }

    @Test
    void aFailureUnderAnEarlierLeaderAwaitsEvidenceForFiveSecondsOrUntilASuccess() {
        Marks key = keys.get(0);
        evidence.awaitsEvidence(key, true, now);
        fail(0);

        assertThat(evidence.awaitsEvidence(key, true, now + 4_999)).isTrue();
        assertThat(evidence.awaitsEvidence(key, true, now + 5_000)).isFalse();
        succeed(1);
        assertThat(evidence.awaitsEvidence(key, true, now)).isFalse();
    }

    @Test
    void aFailureUnderThisLeaderAwaitsNoEvidence() {
        Marks key = keys.get(0);
        evidence.awaitsEvidence(key, false, now);
        fail(0);

        assertThat(evidence.awaitsEvidence(key, true, now)).isFalse();
    }
}
