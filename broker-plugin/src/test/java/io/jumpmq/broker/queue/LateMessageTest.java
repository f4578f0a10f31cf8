package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.PAUSED;
import static io.jumpmq.broker.queue.TimedWorkers.rules;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue keeps up only if no message has waited 30 s. Otherwise its verdict says which one waits, and for what. */
class LateMessageTest {

    private TimedWorkers test = new TimedWorkers(rules(Balance.AUTO, true));

    private LateMessage late() {
        return test.verdict().late();
    }

    private void assertBehind(String key, Obstacle obstacle) {
        assertThat(test.verdict().kind()).isEqualTo(Kind.BEHIND);
        assertThat(new String(late().key(), UTF_8)).isEqualTo(key);
        assertThat(late().waitsFor()).isEqualTo(obstacle);
    }

    private void pauseTenant(Balance balance) {
        test = new TimedWorkers(
                ScriptedQueue.elastic().elastic(TimedWorkers.settings(balance, Map.of("paused", PAUSED), 0)));
    }

    @Test
    void longJobsDoNotStretchTheThirtySeconds() {
        test.handler = job -> job.ack(20_000);
        test.join(1, 1);
        test.publish("t/first");
        test.pass(20_000);
        test.publish("t/k", 5);

        test.pass(29_000);
        assertThat(test.verdict().kind()).isEqualTo(Kind.KEEPS_UP);
        test.pass(3_000);

        assertBehind("t/k2", Obstacle.CONSUMER);
        assertThat(late().tenant()).isEqualTo("t");
        assertThat(late().age().millis()).isBetween(30_000L, 32_000L);
        assertThat(late().isStandstill()).isFalse();
    }

    @Test
    void aChangeOfTheKeyDoesNotMakeMessagesYounger() {
        test.handler = job -> job.request(0, Verb.EXTEND, 600_000);
        test.join(2, 1);
        test.publish("t/k#1");
        test.publish("t/k#2");
        test.pass(40_000);

        test.change(ScriptedQueue.elastic().elastic(TimedWorkers.settings(Balance.AUTO, Map.of(), 1)));

        assertThat(test.verdict().kind()).isEqualTo(Kind.BEHIND);
        test.pass(4_000);
        assertThat(test.verdict().kind()).isNotEqualTo(Kind.KEEPS_UP);
        assertThat(late().age().millis()).isGreaterThan(40_000);
    }

    @Test
    void theBacklogOfAKeyThatHasJustRecoveredDoesNotKeepUp() {
        test.handler = job -> job.request(0, Verb.EXTEND, 600_000);
        test.join(1, 1);
        test.queue.keys().pause(ScriptedQueue.key("t/k"), test.now);
        test.publish("t/k#1");
        test.publish("t/k#2");
        test.pass(40_500);

        test.queue.keys().resume(ScriptedQueue.key("t/k"), test.now);

        assertThat(test.await(() -> test.verdict().kind() == Kind.KEEPS_UP, 4_000))
                .isGreaterThan(4_000);
        assertBehind("t/k", Obstacle.ORDER);
    }

    @Test
    void theBacklogShrinksOnlyWhileMoreMessagesLeaveThanArrive() {
        pauseTenant(Balance.AUTO);
        test.handler = job -> job.ack(1_000);
        test.join(1, 1);
        test.publish("paused/k");
        test.pass(32_000);
        assertThat(late().isShrinking()).isFalse();

        test.publish("t/k", 25);
        test.pass(4_000);
        assertThat(late().isShrinking()).isFalse();
        test.pass(14_000);

        assertThat(late().isShrinking()).isTrue();
    }

    @Test
    void aBacklogOfLongJobsKeepsShrinking() {
        test.handler = job -> job.ack(14_000);
        test.join(1, 1);
        test.publish("t/k", 30);
        test.pass(45_000);

        assertThat(test.await(() -> !late().isShrinking(), 60_000)).isGreaterThan(60_000);
    }

    @Test
    void messagesThatExpireBeforeTheyAreLateDoNotHideAStall() {
        test = new TimedWorkers(rules(Balance.AUTO, true).messageTtl(2_000));
        test.handler = job -> job.request(0, Verb.EXTEND, 600_000);
        test.join(2, 1);
        for (int i = 0; i < 80; i++) {
            test.publish("t/k" + i);
            test.pass(500);
        }

        assertThat(test.verdict().kind()).isEqualTo(Kind.BEHIND);
        assertThat(late().isShrinking()).isFalse();
    }

    @Test
    void aTenantThatAlwaysBacksOffStaysBehind() {
        test.handler = job -> {
            if (job.name.startsWith("big/")) {
                job.request(0, Verb.BACK_OFF, 2_000);
            } else {
                job.ack(10);
            }
        };
        test.publish("big/k", 20);
        test.join(2, 1);
        for (int step = 0; step < 400; step++) {
            test.publish("small/k" + step);
            test.pass(500);
            assertThat(step < 70 || test.verdict().kind() != Kind.KEEPS_UP)
                    .as("step %d", step)
                    .isTrue();
        }
    }

    @Test
    void aPausedTenantIsBehindButNoStandstill() {
        pauseTenant(Balance.AUTO);
        test.join(2, 1);
        test.publish("paused/k");

        test.pass(120_000);

        assertBehind("paused/k", Obstacle.TENANT);
        assertThat(late().isRequested()).isTrue();
        assertThat(late().isStandstill()).isFalse();
    }

    @Test
    void aPausedTenantHidesNoWaitThatNobodyHasAskedFor() {
        pauseTenant(Balance.AUTO);
        test.handler = job -> job.ack(25_000);
        test.join(1, 1);
        test.publish("paused/k");
        test.publish("t/first");
        test.pass(25_000);
        test.publish("t/k", 3);

        test.pass(40_000);

        assertBehind("t/k2", Obstacle.CONSUMER);
    }

    @Test
    void aMessageBehindAnExtendedJobIsBehindButNoStandstill() {
        test.handler = job -> job.request(0, Verb.EXTEND, 600_000);
        test.join(2, 1);
        test.publish("t/k#1");
        test.publish("t/k#2");

        test.pass(120_000);

        assertBehind("t/k", Obstacle.ORDER);
        assertThat(late().awaitedKey()).asString(UTF_8).isEqualTo("t/k");
        assertThat(late().isStandstill()).isFalse();
    }

    @Test
    void aStallOfTheWholeQueueBecomesAStandstillAfterAMinute() {
        test.publish("t/lost");
        test.log.kept.remove(test.log.kept.firstKey());
        test.change(ScriptedQueue.elastic().elastic(TimedWorkers.settings(Balance.AUTO, null, 1)));
        test.queue.claims().holdBucket(new Resumption.Claim(1, 1, Resumption.Claim.NO_CONSUMER, 0), null);
        test.join(2, 1);
        test.publish("k");

        test.pass(58_000);
        assertThat(test.verdict().kind()).isNotEqualTo(Kind.KEEPS_UP);
        assertThat(late().isStandstill()).isFalse();
        test.pass(6_000);

        assertBehind("k", Obstacle.QUEUE);
        assertThat(late().isStandstill()).isTrue();
        assertThat(test.queue.get(false, test.now)).isNull();
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTO", "FREE"})
    void aMessageThatCannotBeLoadedIsNamedAndWaitsForTheDisk(Balance balance) {
        test = new TimedWorkers(rules(balance, true));
        test.publish("t/k");
        test.queue.pageOut(0);
        test.output.hasMemory = false;
        test.join(1, 1);

        test.pass(64_000);

        assertBehind("t/k", Obstacle.DISK);
        assertThat(late().isStandstill()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void aConsumerThatWaitsForItsAssignmentNumbersToBeStoredWaitsForTheDisk(Balance balance) {
        test = new TimedWorkers(rules(balance, true));
        test.publish("t/k");
        test.publish("t/other", 100);
        MemberOptions options = new MemberOptions("w", 1, 0, true, 0);
        test.queue.join(new QueueConsumer(test, new Subscription("w", false, false, 20, false, 0, options)), test.now);
        test.queue.tick(test.now);

        test.pass(34_000);
        assertBehind("t/k", Obstacle.DISK);
        test.pass(60_000);
        assertBehind("t/k", Obstacle.DISK);
        assertThat(late().isStandstill()).isTrue();

        test.log.untilSafe.remove().run();
        test.queue.tick(test.now);
        test.pass(60_000);
        assertThat(test.verdict().kind()).isEqualTo(Kind.KEEPS_UP);
    }

    @Test
    void aBacklogThatIsNotSortedIsLateToo() {
        test.publish("t/k");
        test.output.hasMemory = false;
        test.failOver();
        test.join(1, 1);

        test.pass(34_000);

        assertBehind("t/k", Obstacle.SORTING);
        assertThat(late().age().isSinceStart()).isTrue();
    }

    @Test
    void aKeyThatHoldsItsBucketForLackOfMemoryIsNamed() {
        test.output.keyMemory = () -> false;
        test.handler = job -> job.request(0, Verb.POSTPONE, 600_000);
        test.join(1, 1);
        test.publish("t/k");

        test.pass(34_000);

        assertThat(test.verdict().kind()).isNotEqualTo(Kind.KEEPS_UP);
        assertThat(late().waitsFor()).isEqualTo(Obstacle.MEMORY);
    }

    @Test
    void aPostponedKeyWaitsOnlyFromItsDueTime() {
        test.handler = job -> job.request(0, job.name.equals("t/long") ? Verb.EXTEND : Verb.POSTPONE, 100_000);
        test.join(1, 1);
        test.publish("t/k#1");
        test.publish("t/k#2");
        test.queue.pageOut(0);
        test.pass(99_000);
        assertThat(test.verdict().kind()).isEqualTo(Kind.KEEPS_UP);
        test.publish("t/long");

        test.pass(30_000);
        assertThat(test.verdict().kind()).isEqualTo(Kind.KEEPS_UP);
        test.pass(4_000);

        assertBehind("t/k", Obstacle.CONSUMER);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1_500, 3_000})
    void aTenantsOutageIsNoLagWhileItsMessagesArePagedOut(long keepBytes) {
        test.output.keepBytes = keepBytes;
        test.handler = job -> {
            if (job.name.startsWith("down/")) {
                job.fail(30);
            } else {
                job.ack(30);
            }
        };
        IntStream.range(0, 120).forEach(i -> test.publish("down/k" + i % 30 + "#" + i));
        test.pass(3_000);
        test.join(4, 1);

        for (int step = 0; step < 400; step++) {
            test.publish("up/k" + step);
            test.pass(250);
            assertThat(test.verdict().kind())
                    .as("step %d", step)
                    .isNotIn(Kind.HOT_KEY, Kind.BUSY_MEMBER, Kind.SLOW_MEMBER, Kind.NEEDS_CONSUMERS);
            if (step == 100) {
                test.failOver();
                test.join(4, 1);
            }
        }
    }

    @Test
    void aTenantThatHasMostHandlersIsNamedOnlyWhileOthersWait() {
        test.handler = job -> job.request(0, Verb.EXTEND, 600_000);
        test.join(2, 5);
        test.publish("hung/k", 100);
        test.pass(10_000);
        assertThat(test.figures().tenants().occupation()).isNull();

        test.publish("other/k");
        test.pass(6_000);

        TenantFigures.Occupation occupation = test.figures().tenants().occupation();
        assertThat(occupation.tenant().tenant()).isEqualTo("hung");
        assertThat(occupation.unsettled()).isEqualTo(10);
    }

    @Test
    void aMessageThatAnyConsumerCouldTakeWaitsForOneWhileAllAreFull() {
        test = new TimedWorkers(rules(Balance.FREE, true));
        test.handler = job -> job.request(0, Verb.EXTEND, 600_000);
        test.join(2, 1);
        test.publish("t/k", 3);

        test.pass(34_000);

        assertThat(late().waitsFor()).isEqualTo(Obstacle.CONSUMER);
    }
}
