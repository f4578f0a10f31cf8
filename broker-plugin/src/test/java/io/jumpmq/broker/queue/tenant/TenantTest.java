package io.jumpmq.broker.queue.tenant;

import static io.jumpmq.broker.queue.settings.DeliveryLimits.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.limit.BackOff;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import org.junit.jupiter.api.Test;

/** When a tenant's messages may leave, and the reason that operators see while they may not. */
class TenantTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final long LATER = NOW + 5_000;

    private final FakeTenant tenant = new FakeTenant("t");

    @Test
    void aPauseStopsConsumersGetsAndRetirements() {
        tenant.adopt(new TenantRules(1, DeliveryLimits.NONE, UNLIMITED, LATER));

        assertHeldUntilLater(Hold.PAUSE);
        assertThat(tenant.opensAtMillis(Recipient.GET)).isEqualTo(LATER);
        assertThat(tenant.opensAtMillis(Recipient.RELAY)).isEqualTo(LATER);
    }

    @Test
    void aBackOffStopsConsumersGetsAndRetirements() {
        assertThat(tenant.backOffMillis(NOW)).isZero();

        tenant.setBackOff(new BackOff(LATER));

        assertHeldUntilLater(Hold.BACK_OFF);
        assertThat(tenant.opensAtMillis(Recipient.GET)).isEqualTo(LATER);
        assertThat(tenant.opensAtMillis(Recipient.RELAY)).isEqualTo(LATER);
        assertThat(tenant.backOffMillis(NOW)).isEqualTo(5_000);
        assertThat(tenant.backOffMillis(LATER + 1)).isZero();
    }

    @Test
    void aRateStopsConsumersAndGetsButNoRetirement() {
        tenant.adopt(limited(new DeliveryLimits(Rate.parse("1/s"), UNLIMITED)));

        tenant.handedOut(NOW);

        assertThat(tenant.opensAtMillis()).isBetween(NOW + 1_000, NOW + 1_020);
        assertThat(tenant.restraint(NOW)).isEqualTo(Hold.RATE);
        assertThat(tenant.restraint(tenant.opensAtMillis())).isNull();
        assertThat(tenant.opensAtMillis(Recipient.GET)).isEqualTo(tenant.opensAtMillis());
        assertThat(tenant.opensAtMillis(Recipient.RELAY)).isLessThan(0);
    }

    @Test
    void maxUnackedStopsDeliveriesUntilOneIsSettled() {
        tenant.adopt(limited(new DeliveryLimits(null, 2)));
        tenant.held();
        tenant.held();
        tenant.restraintChanged();
        assertThat(tenant.unsettled()).isEqualTo(2);
        assertStopped(Hold.MAX_UNACKED);

        tenant.settled();

        assertOpen();
    }

    @Test
    void anOutageStopsConsumersButNoGet() {
        tenant.setStoppedForOutage(true);
        assertStopped(Hold.OUTAGE);
        assertThat(tenant.opensAtMillis(Recipient.GET)).isLessThan(0);

        tenant.setStoppedForOutage(false);
        assertOpen();
    }

    @Test
    void aTenantAwaitsAProbeOnlyWhileItHasAnUnsettledDelivery() {
        tenant.held();
        tenant.setAwaitsProbe(true);
        assertStopped(Hold.OUTAGE);

        tenant.settled();
        assertOpen();
    }

    @Test
    void theWaitForATrialIsShownAsAnOutageIfTheTenantHasOne() {
        tenant.awaitTrial(LATER);
        assertHeldUntilLater(Hold.TRIAL);

        tenant.setHasOutage(true);
        assertHeldUntilLater(Hold.OUTAGE);
    }

    @Test
    void yieldingDelaysConsumersWithoutBeingShownAsARestraint() {
        tenant.yieldUntil(LATER);

        assertThat(tenant.announcedMillis).isEqualTo(LATER);
        assertThat(tenant.restraint(NOW)).isNull();
    }

    @Test
    void theStatisticsCoverTheLastFiveToTenSeconds() {
        count(NOW, 30, 15);
        count(NOW + 5_000, 45, 30);

        assertThat(tenant.deliveriesPerSecond(NOW + 7_500)).isEqualTo(10);
        assertThat(tenant.failuresPerSecond(NOW + 7_500)).isEqualTo(6);
        assertThat(tenant.deliveriesPerSecond(NOW + 10_000)).isEqualTo(9);
        assertThat(tenant.recentFailures(NOW + 10_000)).isEqualTo(30);
        assertThat(tenant.recentFailures(NOW + 15_000)).isZero();
    }

    @Test
    void theStatisticsStartAgainAfterAQuietPeriod() {
        count(NOW, 30, 15);

        tenant.failed(NOW + 10_000);
        assertThat(tenant.recentFailures(NOW + 10_000)).isOne();
        assertThat(tenant.deliveriesPerSecond(NOW + 10_000)).isZero();
    }

    private void count(long millis, int deliveries, int failures) {
        for (int i = 0; i < deliveries; i++) {
            tenant.handedOut(millis);
        }
        for (int i = 0; i < failures; i++) {
            tenant.failed(millis);
        }
    }

    private static TenantRules limited(DeliveryLimits limits) {
        return new TenantRules(1, limits, UNLIMITED, TenantRules.NOT_PAUSED);
    }

    private void assertHeldUntilLater(Hold reason) {
        assertThat(tenant.announcedMillis).isEqualTo(LATER);
        assertThat(tenant.restraint(LATER - 1)).isEqualTo(reason);
        assertThat(tenant.restraint(LATER)).isNull();
    }

    private void assertStopped(Hold reason) {
        assertThat(tenant.announcedMillis).isEqualTo(QueueEntry.NEVER);
        assertThat(tenant.restraint(NOW)).isEqualTo(reason);
    }

    private void assertOpen() {
        assertThat(tenant.announcedMillis).isLessThanOrEqualTo(NOW);
        assertThat(tenant.restraint(NOW)).isNull();
    }
}
