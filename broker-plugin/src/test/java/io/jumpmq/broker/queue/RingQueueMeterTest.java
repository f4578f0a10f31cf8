package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.ScriptedQueue.key;
import static io.jumpmq.broker.queue.ScriptedQueue.names;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stats.RingQueueStatus;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The measured status of a ring's plain queue. */
class RingQueueMeterTest {
    private static final FeedingRing RING = new FeedingRing("ring", Message::routingKey);

    private ScriptedQueue q = new ScriptedQueue(Rules.plain().durable());

    /** Lets time pass with a review every second. The first comes at once. */
    private @Nullable RingQueueStatus after(int seconds) {
        q.queue.reviewOnRing(RING, q.now);
        for (int i = 0; i < seconds; i++) {
            q.pass(1_000);
            q.queue.reviewConsumers(q.now);
            q.queue.reviewOnRing(RING, q.now);
        }
        return q.queue.statistics().ringStatus();
    }

    private RingQueueStatus.@Nullable Hang hangAfter(int seconds) {
        RingQueueStatus status = after(seconds);
        return status == null ? null : status.hang();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 5})
    void aHangStopsTheQueueWhateverThePrefetch(int prefetch) {
        q.consume("c", prefetch);
        q.publish(names("k", 10));

        assertThat(hangAfter(54)).isNull();
        RingQueueStatus status = after(1);

        assertThat(status.hang().key()).isEqualTo(key("k0"));
        assertThat(status.hang().consumerTag()).isEqualTo("c");
        assertThat(status.hang().again()).isNull();
        assertThat(status.standsStill()).isTrue();
        assertThat(q.queue.keys().figures().stuckKeys()).isEqualTo(1);
        assertThat(q.queue.keys().figures().oldestAgeMillis(q.now)).isEqualTo(55_000);
    }

    @Test
    void aHangThatOtherMessagesPassIsNoStandstill() {
        q.consume("c", 2);
        q.publish(names("k", 10));
        for (int i = 1; i <= 6; i++) {
            after(10);
            q.ack("k" + i);
        }

        assertThat(hangAfter(0).key()).isEqualTo(key("k0"));
        assertThat(after(0).standsStill()).isFalse();
    }

    @Test
    void aQueueFinishesNothingWhileItsWorkerFailsItsWayThroughAChannel() {
        q.consume("c", 1);
        q.publish(names("k", 10));
        for (int i = 0; i < 20; i++) {
            q.fail("k0");
            q.consumer("c").noteProgress(new ChannelProgress(ChannelProgress.Turn.ALL_WAIT, 1), q.now);
            after(2);
        }

        assertThat(after(0).finishesNone()).isTrue();
        assertThat(after(0).standsStill()).isFalse();
        q.ack("k0");
        assertThat(after(0).finishesNone()).isFalse();
    }

    @Test
    void aLoneHangIsNoStandstill() {
        q.consume("c", 1);
        q.publish("a");

        assertThat(hangAfter(60)).isNotNull();
        assertThat(after(0).standsStill()).isFalse();
        assertThat(after(0).late()).isNull();
    }

    @Test
    void deliveriesInAWorkingConsumersBufferAreLateButDoNotHang() {
        q.consume("c", 0);
        q.publish(names("k", 10));
        q.fail("k0"); // It returns to the end of the buffer.
        for (int i = 1; i <= 5; i++) {
            assertThat(hangAfter(20)).isNull();
            q.ack("k" + i);
        }

        assertThat(after(0).late().key()).isEqualTo(key("k0"));
        assertThat(after(0).late().isShrinking()).isTrue();
    }

    @Test
    void anExtendedJobDoesNotHangAndHidesNoOtherConsumersHang() {
        q.consume("a", 1);
        q.publish("long");
        q.request(Verb.EXTEND, "long", 600_000);
        assertThat(after(100)).isNull();

        q.consume("b", 1);
        q.publish("hung");

        assertThat(hangAfter(55).key()).isEqualTo(key("hung"));
        assertThat(hangAfter(0).count()).isEqualTo(1);
    }

    @Test
    void aJobMayTakeTwiceAsLongAsOneThatHasCompletedWithinTheHour() {
        q.consume("c", 1);
        q.publish("first");
        after(50);
        q.ack("first");
        after(0);
        q.publish("second");

        assertThat(hangAfter(99)).isNull();
        assertThat(hangAfter(1)).isNotNull();

        q.ack("second");
        after(3_600);
        q.publish("third");
        assertThat(hangAfter(55)).isNotNull();
    }

    @Test
    void aHangThatARestartHasEndedIsNoLongJob() {
        q.consume("c", 1);
        q.publish("a", "b");
        after(100);
        q.restart("c");
        q.ack("a");

        assertThat(hangAfter(55).key()).isEqualTo(key("b"));
    }

    /** A timeout returns all deliveries of a plain queue's consumer as requeues. */
    @Test
    void aHangKeepsItsAgeAcrossTimeouts() {
        q.consume("c", 1);
        q.publish("a", "b");
        for (int i = 0; i < 3; i++) {
            after(20);
            q.restart("c", Settlement.REQUEUE);
        }
        assertThat(hangAfter(0).sinceMillis()).isEqualTo(ScriptedQueue.START);
        assertThat(q.queue.keys().figures().stuckKeys()).isEqualTo(1);

        after(5);
        q.crash("c", Settlement.REQUEUE);
        assertThat(hangAfter(3).isHeld()).isFalse();

        q.consume("c", 1);
        q.ack("a", "b");
        assertThat(after(0)).isNull();
    }

    @Test
    void aLongJobThatADeploymentInterruptsDoesNotHang() {
        q.consume("c", 1);
        q.publish("a");
        after(40);
        q.restart("c");

        assertThat(hangAfter(45)).isNull();
    }

    @Test
    void aJobThatWasInterruptedTwiceHangsOnlyIfItsThirdDeliveryLasts() {
        q.consume("c", 1);
        q.publish("a");
        for (int i = 0; i < 2; i++) {
            after(30);
            q.restart("c");
        }

        assertThat(hangAfter(0)).isNull();
        assertThat(hangAfter(1).deliveries()).isEqualTo(3);
    }

    @Test
    void aMessageThatFailsQuicklyDoesNotHang() {
        q.consume("c", 1);
        q.publish("a");
        after(60);
        for (int i = 0; i < 2; i++) {
            q.fail("a");
            after(0);
        }

        assertThat(hangAfter(0)).isNull();
    }

    @Test
    void onlyAMessageThatHangsAgainIsProposedForASkip() {
        q.consume("c", 5);
        q.publish("a", "b");
        after(60);
        q.restart("c");

        assertThat(hangAfter(54).again()).isNull();
        assertThat(hangAfter(1).again().key()).isEqualTo(key("a"));

        q.queue
                .keys()
                .find(key("a"), hangAfter(0).position(), found -> q.queue.keys().skip(found, q.now));
        assertThat(hangAfter(60).key()).isEqualTo(key("b"));
        assertThat(hangAfter(0).again()).isNull(); // The handler still hangs on the skipped message.
    }

    @Test
    void aConsumerThatKeepsCrashingGetsNoMessageProposedForASkip() {
        q.consume("c", 5);
        q.publish("a", "b");
        for (int i = 0; i < 10; i++) {
            after(7);
            q.restart("c");
        }

        assertThat(hangAfter(5).deliveries()).isEqualTo(11);
        assertThat(hangAfter(0).again()).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nothingHangsOrIsLateWithinTheExpectedWaitOrTheQueuesTimeout(boolean isStated) {
        q = new ScriptedQueue(
                isStated
                        ? Rules.plain().expectingWait(200_000).timingOutAfter(900_000)
                        : Rules.plain().timingOutAfter(200_000));
        q.consume("c", 5);
        q.publish(names("k", 10));

        assertThat(after(199)).isNull();
        assertThat(q.queue.keys().stuck(30_000, 9, q.now).total()).isZero();
        assertThat(hangAfter(1).key()).isEqualTo(key("k0"));
        assertThat(after(0).late().key()).isEqualTo(key("k5"));

        q.restart("c");
        assertThat(hangAfter(199).again()).isNull();
        assertThat(hangAfter(1).again()).isNotNull();
    }

    @Test
    void aNewExpectedWaitEndsAHangAtOnce() {
        q.consume("c", 5);
        q.publish("a", "b");
        assertThat(hangAfter(60)).isNotNull();

        q.queue.update(Rules.plain().durable().expectingWait(120_000).settings(), q.now);

        assertThat(after(0)).isNull();
        assertThat(q.queue.keys().figures().stuckKeys()).isZero();
    }

    @Test
    void aDeliveryThatEndsAtTheQueuesTimeoutHasHadAllItsTime() {
        q = new ScriptedQueue(Rules.plain().timingOutAfter(100_000));
        q.consume("c", 1);
        q.publish("a");
        assertThat(hangAfter(97)).isNull();
        q.restart("c", Settlement.REQUEUE);
        assertThat(hangAfter(97).again()).isNull();
        q.restart("c", Settlement.REQUEUE);

        assertThat(hangAfter(0).again().key()).isEqualTo(key("a"));
    }

    @Test
    void aConsumerThatHoldsOneMessageAndFinishesOthersHasPassedIt() {
        q.consume("c", 5);
        q.publish("countdown", "first");
        after(1);
        q.ack("first");
        after(100);
        q.publish("second"); // It is in flight at a review, long after the last acknowledgement.

        assertThat(hangAfter(29).isPassed()).isTrue();
        assertThat(after(0).standsStill()).isFalse();
        assertThat(q.queue.keys().figures().areHarmless(0, q.now)).isTrue();

        assertThat(hangAfter(1).isPassed()).isFalse();
        assertThat(after(0).standsStill()).isTrue();
    }

    @Test
    void aPassedMessageIsNotHarmlessBeyondAStatedWait() {
        q = new ScriptedQueue(Rules.plain().expectingWait(100_000));
        q.consume("c", 5);
        q.publish("hung", "first");
        after(1);
        q.ack("first");

        assertThat(hangAfter(100).isPassed()).isFalse();
        assertThat(q.queue.keys().figures().areHarmless(100_000, q.now)).isFalse();
    }

    @Test
    void anotherConsumersWorkPassesNoHang() {
        q.consume("hung", 1);
        q.publish("a");
        q.consume("working", 1);
        for (int i = 0; i < 6; i++) {
            q.publish("k" + i);
            after(10);
            q.ack("k" + i);
        }

        assertThat(hangAfter(0).isPassed()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAStatedWaitLetsYoungMessagesDoWithoutAConsumerForGood(boolean isStated) {
        q = new ScriptedQueue(
                isStated ? Rules.plain().expectingWait(100_000) : Rules.plain().timingOutAfter(100_000));
        long unusedSinceMillis = q.now;
        q.pass(50_000);
        q.publish("a");

        after(49);
        assertThat(q.queue.statistics().waitsAsExpected(unusedSinceMillis, q.now))
                .isTrue();
        after(50);
        assertThat(q.queue.statistics().waitsAsExpected(unusedSinceMillis, q.now))
                .isEqualTo(isStated);
        after(1);
        assertThat(q.queue.statistics().waitsAsExpected(unusedSinceMillis, q.now))
                .isFalse();
    }

    @Test
    void theFirstMessageAfterAnIdleTimeWaitsAsExpectedBeforeItsReview() {
        q = new ScriptedQueue(Rules.plain().expectingWait(100_000));
        q.publish("old");
        after(1);
        q.queue.purge();
        after(0);
        q.pass(200_000);
        q.publish("new");

        assertThat(q.queue.statistics().waitsAsExpected(ScriptedQueue.START, q.now))
                .isTrue();
    }

    @Test
    void aReviewReadsManyDeliveriesInSlices() {
        q.consume("c", 0);
        q.publish(names("k", DeliveryScan.SLOTS_PER_SLICE + 1)); // The table then has four slices.
        for (int review = 0; review < 2; review++) {
            q.queue.reviewOnRing(RING, q.now);
            int slices = 1;
            for (; q.queue.statistics().isReviewing(); slices++) {
                q.ack("k" + (100 + 10 * review + slices));
                q.queue.statistics().continueReview(q.now);
            }
            assertThat(slices).isEqualTo(4);
            q.pass(55_000);
        }

        assertThat(q.queue.statistics().ringStatus().hang().key()).isEqualTo(key("k0"));
    }

    @Test
    void aReadyMessageIsLateAfter30Seconds() {
        q.consume("c", 1);
        q.publish("a");
        after(10);
        q.publish("b");

        assertThat(after(29)).isNull();
        assertThat(after(1).late().key()).isEqualTo(key("b"));
        assertThat(after(0).late().waitsFor()).isEqualTo(Obstacle.CONSUMER);
        assertThat(after(0).late().isShrinking()).isFalse();
    }

    @Test
    void aConsumerWithoutAcknowledgementsThatStopsReadingLeavesLateMessages() {
        q.consumeWithoutAck("c");
        q.consumer("c").sent(Integer.MAX_VALUE / 2);
        q.publish("a", "b");

        assertThat(after(60).hang()).isNull();
        assertThat(after(0).late().key()).isEqualTo(key("a"));
        assertThat(after(0).standsStill()).isTrue();
    }

    @Test
    void aPagedOutMessageIsLateToo() {
        q.publish(names("k", 10));
        q.queue.pageOut(0);

        assertThat(after(30).late().key()).isNull();
    }

    @Test
    void aPostponedMessageWaitsOnlyOnceItIsDue() {
        q = new ScriptedQueue(ScriptedQueue.plain());
        q.consume("c", 1);
        q.publish("later");
        q.request(Verb.POSTPONE, "later", 100_000);
        assertThat(after(90)).isNull();
        q.publish("busy");

        assertThat(after(39)).isNull();
        assertThat(after(2).late().key()).isEqualTo(key("later"));
    }

    @Test
    void aLimitExplainsAWait() {
        q = new ScriptedQueue(Rules.plain().limited("1/s", DeliveryLimits.UNLIMITED));
        q.consumeWithoutAck("c");
        q.publish(names("k", 100));

        assertThat(after(40).late().waitsFor()).isEqualTo(Obstacle.QUEUE);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aKeyWithOverHalfOfTheBacklogIsHot(int prefetch) {
        q.consume("c", prefetch);
        q.publish(names("k", 30));
        q.publish(names("hot#", 30));
        assertThat(after(55).hotKey()).isNull();

        q.publish("hot#30");
        assertThat(after(0).hotKey()).isEqualTo(key("hot"));
    }

    @Test
    void theMeasurementEndsWhenTheQueueIsEmptyOrHasSettledTheMessagesOfItsFormerRing() {
        q.consume("c", 1);
        q.publish("a");
        after(0);
        q.ack("a");
        after(0);
        assertThat(q.queue.statistics().isMeasuredOnRing()).isFalse();

        q.publish("b");
        assertThat(hangAfter(60)).isNotNull();
        q.queue.reviewOnRing(null, q.now);
        assertThat(q.queue.statistics().ringStatus()).isNotNull();

        q.publish("direct");
        q.ack("b");
        q.queue.reviewOnRing(null, q.now);

        assertThat(q.queue.statistics().isMeasuredOnRing()).isFalse();
        assertThat(q.queue.statistics().ringStatus()).isNull();
        assertThat(q.queue.keys().figures().stuckKeys()).isZero();
    }

    @Test
    void theOrderOfDeliveriesSurvivesTheWrapOfTheirNumbers() {
        assertThat(UnackedMessages.isEarlier(Integer.MAX_VALUE, 1)).isTrue();
        assertThat(UnackedMessages.isEarlier(1, Integer.MAX_VALUE)).isFalse();
    }
}
