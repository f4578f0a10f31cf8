package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.PAUSED;
import static io.jumpmq.broker.queue.TimedWorkers.rules;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.stats.Obstacle;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What keeps an elastic queue's messages from its consumers, and what the queue concludes from that. */
class ObstaclesTest {
    private static final int KEYS = 40;
    private static final int DUE_KEYS = 8;

    private TimedWorkers test = new TimedWorkers(rules(Balance.KEYS, true));

    private Obstacle obstacleAfterHalfAMinute() {
        test.pass(34_000);
        return test.verdict().late().waitsFor();
    }

    /** Postpones all keys for a second. The only consumer then hangs with the first that returns. */
    private void postponeAll(boolean hasTenants) {
        test = new TimedWorkers(
                rules(Balance.KEYS, hasTenants),
                new Capacities(1_000, 100, 100, DUE_KEYS, 8, 64, 100, SpreadLimits.DEFAULT));
        test.handler = job -> job.request(1, Verb.POSTPONE, 1_000);
        test.join(1, 1);
        test.publish("t/k", KEYS);
        test.pass(500);
        test.handler = job -> {};
    }

    private int parkedKeysAfterTwentySeconds() {
        test.pass(20_000);
        return test.queue.keys().figures().parkedKeys();
    }

    @Test
    void aMessageBehindTheGateWaitsForIt() {
        test.join(1, 1);
        test.queue.gate().moveTo(test.queue.nextPosition(), test.queue.oldestPosition(), test.now);

        test.publish("t/k");

        assertThat(obstacleAfterHalfAMinute()).isEqualTo(Obstacle.GATE);
    }

    @Test
    void aMessageWhoseBucketHasNoOwnerWaitsForAConsumer() {
        test.publish("t/k");

        assertThat(obstacleAfterHalfAMinute()).isEqualTo(Obstacle.CONSUMER);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void dueKeysBeyondTheLimitAreUnparkedIfOnlyAConsumerKeepsThem(boolean hasTenants) {
        postponeAll(hasTenants);

        assertThat(parkedKeysAfterTwentySeconds()).isZero();
    }

    @Test
    void theyStayParkedWhileTheQueueIsPaused() {
        postponeAll(true);

        test.queue.pause(QueueEntry.NEVER, test.now);

        assertThat(parkedKeysAfterTwentySeconds()).isEqualTo(KEYS - DUE_KEYS);
    }

    @Test
    void theyStayParkedWhileTheirTenantIsPaused() {
        postponeAll(true);

        test.queue.update(
                ScriptedQueue.elastic()
                        .elastic(TimedWorkers.settings(Balance.KEYS, Map.of("t", PAUSED), 0))
                        .settings(),
                test.now);

        assertThat(parkedKeysAfterTwentySeconds()).isEqualTo(KEYS - DUE_KEYS);
    }

    @Test
    void thePostponedMessagesOfManyKeysLeaveMemory() {
        postponeAll(true);

        assertThat(test.queue.statistics().pageableBytes()).isLessThan(KEYS * 100L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBacklogAsksForNoMoreConsumersThanTheQueuesLimitCanKeepBusy(boolean isSetLater) {
        Rules limited = ScriptedQueue.elastic().limited(null, 3);
        ScriptedQueue scripted = new ScriptedQueue(isSetLater ? ScriptedQueue.elastic() : limited);
        if (isSetLater) {
            scripted.update(limited);
        }
        scripted.publish(ScriptedQueue.names("k", 10_000));

        assertThat(scripted.work(1).neededConsumers()).isEqualTo(3);
    }
}
