package io.jumpmq.broker.queue.tenant;

import io.jumpmq.broker.queue.limit.BackOff;
import io.jumpmq.broker.queue.limit.Limiter;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.stats.TenantFigures.Hold;
import org.jspecify.annotations.Nullable;

/** One tenant of an elastic queue, and the test of whether its messages may leave. The backlog adds the messages. */
public abstract class Tenant {
    /** The length of the periods in which deliveries are counted. */
    private static final long PERIOD_MILLIS = 5_000;

    private final String name;
    private final Limiter limiter = new Limiter();
    private TenantRules rules = TenantRules.DEFAULT;
    private int number = Tenants.NO_NUMBER;
    private boolean isStoppedForOutage;
    private boolean awaitsProbe;
    private boolean hasOutage;
    private boolean prefersNewest;
    private long trialAtMillis = Long.MIN_VALUE;
    private long yieldsUntilMillis = Long.MIN_VALUE;
    private int unsettled;
    private long successes;
    private @Nullable BackOff backOff;

    // Its deliveries and failures in the period of the latest one, and in the period before that.
    private long period;
    private int deliveredInPeriod;
    private int deliveredBefore;
    private int failedInPeriod;
    private int failedBefore;

    protected Tenant(String name) {
        this.name = name;
    }

    public final String name() {
        return name;
    }

    /** The number by which the log's index knows its messages, or {@link Tenants#NO_NUMBER}. */
    public final int number() {
        return number;
    }

    final void setNumber(int assigned) {
        number = assigned;
    }

    public final TenantRules rules() {
        return rules;
    }

    final void adopt(TenantRules next) {
        rules = next;
        limiter.adopt(next.limits());
        restraintChanged();
    }

    /** The number of its messages that wait in the queue, including those of parked keys. */
    public abstract int ready();

    /** The position of its oldest ready message; {@link Long#MAX_VALUE} if there is none. */
    public abstract long oldestPosition();

    public final int unsettled() {
        return unsettled;
    }

    /** Its rate of deliveries in the current period and the one before. */
    public final double deliveriesPerSecond(long nowMillis) {
        advancePeriod(nowMillis);
        return perSecond(deliveredBefore + deliveredInPeriod, nowMillis);
    }

    /** The number of its failed attempts in those periods. */
    public final int recentFailures(long nowMillis) {
        advancePeriod(nowMillis);
        return failedBefore + failedInPeriod;
    }

    public final double failuresPerSecond(long nowMillis) {
        return perSecond(recentFailures(nowMillis), nowMillis);
    }

    private static double perSecond(int count, long nowMillis) {
        return count * 1000.0 / (PERIOD_MILLIS + nowMillis % PERIOD_MILLIS);
    }

    private void advancePeriod(long nowMillis) {
        long current = nowMillis / PERIOD_MILLIS;
        if (current > period) {
            deliveredBefore = current == period + 1 ? deliveredInPeriod : 0;
            deliveredInPeriod = 0;
            failedBefore = current == period + 1 ? failedInPeriod : 0;
            failedInPeriod = 0;
            period = current;
        }
    }

    /** Whether the queue has no message of this tenant. */
    public final boolean isIdle() {
        return unsettled == 0 && ready() == 0;
    }

    final boolean mayBeForgotten() {
        return isIdle() && backOff == null;
    }

    // Whether a message may leave.

    /** What holds it back now, as it is shown to operators; null if nothing does. */
    public final @Nullable Hold restraint(long nowMillis) {
        if (rules.pausedUntilMillis() > nowMillis) {
            return Hold.PAUSE;
        } else if (backOffOpensAtMillis() > nowMillis) {
            return Hold.BACK_OFF;
        } else if (isStoppedForOutage() || trialAtMillis > nowMillis) {
            return isStoppedForOutage() || hasOutage ? Hold.OUTAGE : Hold.TRIAL;
        } else if (limiter.isFull(unsettled)) {
            return Hold.MAX_UNACKED;
        }
        return limiter.nextMillis() > nowMillis ? Hold.RATE : null;
    }

    /** Whether its deliveries have lately been about as frequent as its rate allows. */
    public final boolean isAtRate(long nowMillis) {
        return limiter.isAtRate(nowMillis);
    }

    /** As {@link #opensAtMillis(Recipient)}, for a consumer. */
    public final long opensAtMillis() {
        return opensAtMillis(Recipient.CONSUMER);
    }

    /**
     * The time from which its next message may leave; {@link QueueEntry#NEVER} if time alone does not allow that. An outage and
     * trials concern only consumers. A relay passes the message to another queue, so no limit applies to it.
     */
    public final long opensAtMillis(Recipient recipient) {
        long pausedMillis = stoppedUntilMillis();
        if (recipient == Recipient.RELAY) {
            return pausedMillis;
        }
        long limitMillis =
                limiter.isFull(unsettled) ? QueueEntry.NEVER : Math.max(limiter.nextMillis(), backOffOpensAtMillis());
        long waitMillis = isStoppedForOutage() ? QueueEntry.NEVER : Math.max(trialAtMillis, yieldsUntilMillis);
        return Math.max(
                Math.max(pausedMillis, limitMillis), recipient == Recipient.CONSUMER ? waitMillis : Long.MIN_VALUE);
    }

    /** When both its pause and its back-off have ended; a past time if it has neither. */
    private long stoppedUntilMillis() {
        return Math.max(rules.pausedUntilMillis(), backOffEndMillis());
    }

    private long backOffEndMillis() {
        return backOff == null ? Long.MIN_VALUE : backOff.untilMillis();
    }

    private long backOffOpensAtMillis() {
        return backOff == null ? Long.MIN_VALUE : backOff.nextMillis();
    }

    /** The time for which a back-off still stops all its deliveries. */
    public final long backOffMillis(long nowMillis) {
        return backOff == null ? 0 : Math.max(0, backOff.untilMillis() - nowMillis);
    }

    /** Must also be called whenever the end of the wait changes. */
    public final void setBackOff(@Nullable BackOff next) {
        backOff = next;
        restraintChanged();
    }

    /** Called when {@link #opensAtMillis} may have become earlier. */
    protected abstract void restraintChanged();

    public final void setStoppedForOutage(boolean on) {
        isStoppedForOutage = on;
        restraintChanged();
    }

    /** Keeps its messages from consumers for as long as it has an unsettled delivery, or ends that. */
    public final void setAwaitsProbe(boolean on) {
        awaitsProbe = on;
        restraintChanged();
    }

    private boolean isStoppedForOutage() {
        return isStoppedForOutage || (awaitsProbe && unsettled > 0);
    }

    /** Keeps its messages from consumers until this time, because they wait for a trial. */
    public final void awaitTrial(long untilMillis) {
        trialAtMillis = untilMillis;
        restraintChanged();
    }

    /** Keeps its messages from consumers until this time, so that the other tenants go first. It is no {@link #restraint}. */
    public final void yieldUntil(long untilMillis) {
        yieldsUntilMillis = untilMillis;
        restraintChanged();
    }

    /** Whether its deliveries are only probes, because all its keys fail. */
    public final boolean hasOutage() {
        return hasOutage;
    }

    public final void setHasOutage(boolean on) {
        hasOutage = on;
    }

    /** Makes its next delivery come from the line with its newest messages, or ends that. */
    public final void setPrefersNewest(boolean on) {
        prefersNewest = on;
    }

    public final boolean prefersNewest() {
        return prefersNewest;
    }

    /** Counts a delivery against the rate. */
    public final void handedOut(long nowMillis) {
        advancePeriod(nowMillis);
        deliveredInPeriod++;
        limiter.delivered(nowMillis);
        if (backOff != null) {
            backOff.delivered(nowMillis);
        }
    }

    /** Counts an attempt that a consumer has failed. */
    public final void failed(long nowMillis) {
        advancePeriod(nowMillis);
        failedInPeriod++;
    }

    /** Counts a message that a consumer has acknowledged. */
    public final void succeeded() {
        successes++;
    }

    public final long successes() {
        return successes;
    }

    /** Counts an unsettled delivery. */
    public final void held() {
        unsettled++;
    }

    public final void settled() {
        unsettled--;
        restraintChanged();
    }
}
