package io.jumpmq.broker.queue.delivery;

import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.SharedBody;
import io.jumpmq.broker.queue.backlog.SharedBodies;
import io.jumpmq.broker.queue.delivery.DeliveryControl.Pause;
import io.jumpmq.broker.queue.limit.BackOff;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.value.MessageProperties;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Pauses and limits decide whether a queue may deliver now, and when it must try again. */
class DeliveryControlTest {
    /** With the limiter's margin, deliveries are 1,020 ms apart. */
    private static final DeliveryLimits ONE_A_SECOND = new DeliveryLimits(Rate.parse("1/s"), UNLIMITED);

    private static final DeliveryLimits ONE_UNSETTLED = new DeliveryLimits(null, 1);

    private final UnackedMessages unacked =
            new UnackedMessages(new SharedBodies(SharedBody.Use.DELIVERED, (bytes, forDeliveries) -> {}));
    private final DeliveryControl control = new DeliveryControl(DeliveryLimits.NONE, unacked);

    private void holdOne() {
        Message message =
                new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]);
        unacked.add(new QueueEntry(message, 0, QueueEntry.NEVER, 0));
    }

    private void waitForRate() {
        control.adopt(ONE_A_SECOND);
        control.delivered(5_000);
        assertThat(control.mayDeliver(5_000)).isFalse();
    }

    @Test
    void withoutPausesAndLimitsEverythingMayLeaveAndNoTimerIsNeeded() {
        assertThat(List.of(
                        control.mayDeliver(0),
                        control.mayPassThrough(0),
                        control.allows(control.recipientOf(Recipient.GET), 0)))
                .containsOnly(true);
        assertThat(List.of(
                        control.isRestricted(), control.holdsBack(), control.isAtLimit(0), control.limitsUnsettled()))
                .containsOnly(false);
        assertThat(control.nextDeadline()).isEqualTo(QueueEntry.NEVER);
    }

    @ParameterizedTest
    @EnumSource
    void deliveriesResumeOnlyWhenTheLastPauseHasEnded(Pause last) {
        Stream.of(Pause.values()).forEach(pause -> control.setPaused(pause, true));
        Stream.of(Pause.values()).forEach(pause -> control.setPaused(pause, pause == last));

        assertThat(Pause.values()).filteredOn(control::isPaused).containsExactly(last);
        assertThat(control.mayDeliver(0)).isFalse();
        assertThat(List.of(control.isRestricted(), control.holdsBack())).containsOnly(true);

        control.setPaused(last, false);
        assertThat(control.mayDeliver(0)).isTrue();
    }

    @Test
    void aPauseAppliesAlthoughTheLimitsAllowADelivery() {
        control.adopt(ONE_A_SECOND);
        control.setPaused(Pause.OUTAGE, true);

        assertThat(control.mayDeliver(0)).isFalse();
    }

    @Test
    void theRateAllowsTheNextDeliveryOrGetAfterItsInterval() {
        waitForRate();

        assertThat(List.of(control.mayDeliver(6_019), control.allows(control.recipientOf(Recipient.GET), 6_019)))
                .containsOnly(false);
        assertThat(List.of(control.mayDeliver(6_020), control.allows(control.recipientOf(Recipient.GET), 6_020)))
                .containsOnly(true);
        assertThat(control.nextDeadline()).isEqualTo(6_020);
    }

    @Test
    void theRateNeedsNoTimerUntilAMessageWaitsForIt() {
        control.adopt(ONE_A_SECOND);
        control.delivered(5_000);

        assertThat(control.nextDeadline()).isEqualTo(QueueEntry.NEVER);
        assertThat(control.holdsBack()).isFalse();
        assertThat(control.isRestricted()).isTrue();
    }

    @Test
    void aNewMessagePassesThroughOnlyAfterTheTimerHasServedThoseThatWait() {
        waitForRate();

        control.tick(6_019);
        assertThat(control.holdsBack()).isTrue();
        assertThat(control.mayPassThrough(6_020)).isFalse();

        control.tick(6_020);
        assertThat(control.mayPassThrough(6_020)).isTrue();
        assertThat(control.nextDeadline()).isEqualTo(QueueEntry.NEVER);
    }

    @Test
    void aChangedRateCountsFromTheLastDelivery() {
        waitForRate();

        control.adopt(new DeliveryLimits(Rate.parse("2/s"), UNLIMITED));

        assertThat(control.nextDeadline()).isEqualTo(5_510);
    }

    @Test
    void removingTheLimitsEndsTheWait() {
        waitForRate();

        control.adopt(DeliveryLimits.NONE);

        assertThat(control.mayPassThrough(5_000)).isTrue();
    }

    @Test
    void theLimitOnUnsettledDeliveriesStopsDeliveriesAndGetsWithoutATimer() {
        control.adopt(ONE_UNSETTLED);
        assertThat(List.of(
                        control.mayDeliver(0),
                        control.allows(control.recipientOf(Recipient.GET), 0),
                        control.limitsUnsettled()))
                .containsOnly(true);
        assertThat(List.of(control.holdsBack(), control.isAtLimit(0))).containsOnly(false);

        holdOne();

        assertThat(List.of(
                        control.mayDeliver(0),
                        control.mayPassThrough(0),
                        control.allows(control.recipientOf(Recipient.GET), 0)))
                .containsOnly(false);
        assertThat(List.of(control.holdsBack(), control.isAtLimit(0))).containsOnly(true);
        assertThat(control.nextDeadline()).isEqualTo(QueueEntry.NEVER);
    }

    @Test
    void aRetirementsGetsIgnoreTheLimitsAndDoNotCountAgainstTheRate() {
        waitForRate();
        control.setPaused(Pause.RETIREMENT, true);

        assertThat(control.allows(control.recipientOf(Recipient.GET), 5_500)).isTrue();
        control.delivered(5_500);

        assertThat(control.nextDeadline()).isEqualTo(6_020);
    }

    @Test
    void aQueueIsAtItsRateOnceAMessageStillWaitsASecondAfterTheLastDelivery() {
        waitForRate();

        assertThat(control.isAtLimit(5_999)).isFalse();
        assertThat(control.isAtLimit(6_000)).isTrue();
    }

    @Test
    void aQueueIsAtItsRateOnceItsDeliveriesHaveFollowedIt() {
        control.adopt(ONE_A_SECOND);

        LongStream.of(0, 1_020, 2_040).forEach(control::delivered);

        assertThat(control.isAtLimit(2_040)).isTrue();
        assertThat(control.isAtLimit(60_000)).isFalse();
    }

    @Test
    void aBackOffIsReportedDuringItsWaitAndForASecondAfterItHasHeldAMessageBack() {
        assertThat(control.backOffMillis(0)).isEmpty();
        control.setBackOff(new BackOff(5_000));
        assertThat(control.isRestricted()).isTrue();
        assertThat(control.backOffMillis(4_999)).hasValue(1);
        assertThat(control.backOffMillis(5_000)).isEmpty();

        assertThat(control.mayDeliver(4_000)).isFalse();

        assertThat(control.backOffMillis(5_999)).hasValue(0);
        assertThat(control.backOffMillis(6_000)).isEmpty();
    }

    @Test
    void theEndOfABackOffEndsItsTimerAndItsReport() {
        control.setBackOff(new BackOff(60_000));
        assertThat(control.mayDeliver(4_000)).isFalse();
        assertThat(control.nextDeadline()).isEqualTo(60_000);

        control.setBackOff(new BackOff(4_000));

        assertThat(control.nextDeadline()).isEqualTo(QueueEntry.NEVER);
        assertThat(control.mayPassThrough(4_000)).isTrue();
        assertThat(control.backOffMillis(4_000)).isEmpty();
    }
}
