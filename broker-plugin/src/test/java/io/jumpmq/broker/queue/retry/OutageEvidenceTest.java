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
    private final Streak consumers = evidence.ofConsumers();
    private final List<Marks> keys = Stream.generate(Marks::new).limit(10).toList();
    private long now = START;

    private void fail(int... ids) {
        for (int id : ids) {
            evidence.failed(consumers, id, keys.get(id), now, now);
        }
    }

    /** Fails these keys twice, five seconds apart. */
    private void keepFailing(int... ids) {
        fail(ids);
        now += 5_000;
        fail(ids);
    }

    private void failGet(int id) {
        evidence.failed(evidence.ofGets(), id, keys.get(id), now, now);
    }

    private void succeed(int times) {
        for (int i = 0; i < times; i++) {
            evidence.succeeded(null, now);
        }
    }

    @Test
    void fiveKeysAreAnOutageAtThe150thFailureInARow() {
        for (int i = 0; i < 149; i++) {
            fail(i % 10);
        }
        assertThat(consumers.isOutage()).isFalse();
        assertThat(consumers.hasEnoughKeys()).isTrue();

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
            keepFailing(i % 4);
        }

        assertThat(consumers.isOutage()).isFalse();
    }

    @Test
    void aSuccessEndsTheOutageAndItsEvidence() {
        keepFailing(0, 1, 2, 3, 4);
        failGet(5);
        assertThat(consumers.isOutage()).isTrue();

        succeed(1);
        assertThat(consumers.hasEnoughKeys()).isFalse();

        keepFailing(0, 1, 2, 3);
        assertThat(consumers.isOutage()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"4, true", "5, false"})
    void aKeyThatHasFailedBesideFiveSuccessesIsNoEvidence(int successes, boolean isOutage) {
        succeed(7);
        fail(0);
        succeed(successes);

        keepFailing(0, 1, 2, 3, 4);

        assertThat(consumers.isOutage()).isEqualTo(isOutage);
    }

    @ParameterizedTest
    @CsvSource({"0, true", "8, false", "9, false"})
    void keysAreEvidenceAgainOnlyAfterOneHasRecoveredFromAnOutage(int recovered, boolean isOutage) {
        keepFailing(0, 1, 2, 3, 4, 5);
        succeed(5);
        fail(8);

        evidence.succeeded(keys.get(recovered), now);
        keepFailing(1, 2, 3, 4, 5);

        assertThat(consumers.isOutage()).isEqualTo(isOutage);
    }

    @Test
    void callsThatBeganBeforeAKeysFailureProveNothingAboutIt() {
        fail(0);
        succeed(4);
        evidence.succeeded(null, now - 1);

        fail(0, 1, 2, 3, 4);

        assertThat(consumers.hasEnoughKeys()).isTrue();
    }

    @Test
    void theRetriesOfKeysThatAreKnownToBeBadDoNotMakeABurstAnOutage() {
        fail(9);
        succeed(5);
        fail(0, 1, 2, 3, 4);

        for (int i = 0; i < 200; i++) {
            fail(9);
        }

        assertThat(consumers.isOutage()).isFalse();
    }

    @Test
    void getsCountAsOneSuccessAfterFailedGetsAndSayNothingAboutConsumers() {
        Marks key = keys.get(0);
        failGet(0);
        fail(1);
        evidence.fetched(null, now);
        assertThat(evidence.isUndecided(key)).isTrue();

        consumers.end();
        evidence.fetched(null, now);
        assertThat(evidence.isUndecided(key)).isTrue();

        failGet(0);
        evidence.fetched(null, now);
        assertThat(evidence.isUndecided(key)).isFalse();
    }

    @Test
    void fiveKeysDecideWhyAKeyHasFailed() {
        fail(0, 1, 2, 3, 4);

        assertThat(evidence.isUndecided(keys.get(0))).isFalse();
    }

    @Test
    void onlyTheFirstRetryAfterAnOutageIsEarly() {
        Marks key = keys.get(0);
        keepFailing(0, 1, 2, 3, 4);
        assertThat(evidence.isEarly(key)).isFalse();

        succeed(1);
        assertThat(evidence.isEarly(key)).isTrue();

        fail(0);
        assertThat(evidence.isEarly(key)).isFalse();
    }

    @Test
    void onlyASuccessBetweenTwoFailuresSpeaksAgainstAMessage() {
        Marks key = keys.get(0);
        succeed(1);
        assertThat(evidence.lacksSuccessSince(key)).isTrue();

        fail(0);
        succeed(1);
        assertThat(evidence.lacksSuccessSince(key)).isFalse();

        fail(0);
        assertThat(evidence.lacksSuccessSince(key)).isTrue();
    }
}
