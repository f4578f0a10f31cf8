package io.jumpmq.broker.queue.retry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.tenant.Tenant;
import io.jumpmq.ring.hash.HashAlgorithm;

/**
 * The {@link Outage} of one tenant, whose evidence is that tenant's outcomes alone. It also keeps the tenant's retries
 * that wait for an outage of the whole queue.
 */
final class TenantOutage extends Outage {
    /**
     * Failures remain evidence for this time although their messages have left, unless the tenant is idle then. A low
     * delivery limit would otherwise remove each message before enough keys have failed.
     */
    private static final long EVIDENCE_MILLIS = 60_000;

    /** Stops a tenant for its own outage, and while it waits for its turn among the probes of the queue's outage. */
    static final class Gate implements OutageGate {
        private final Tenant tenant;
        private boolean isPaused;
        private boolean awaitsTurn;

        Gate(Tenant tenant) {
            this.tenant = tenant;
        }

        @Override
        public void setPausedForOutage(boolean on) {
            isPaused = on;
            setAwaitsTurn(awaitsTurn);
        }

        @Override
        public void setPrefersNewest(boolean on) {
            tenant.setPrefersNewest(on);
        }

        private void setAwaitsTurn(boolean on) {
            awaitsTurn = on;
            tenant.setStoppedForOutage(isPaused || awaitsTurn);
        }
    }

    final Tenant tenant;
    final long id;

    /** Identifies the tenant in the queue's evidence, which outlasts this object if the tenant is idle for a while. */
    final long nameHash;

    // For {@link TenantOutages}: when it is next ticked, and whether the log has its beginning but not its end.
    long scheduledMillis = QueueEntry.NEVER;
    boolean isReported;

    private final Gate gate;
    private final TenantOutages queue;
    private long evidenceEndMillis = Long.MIN_VALUE;

    TenantOutage(Gate gate, long id, TenantOutages queue) {
        super(gate, queue.keys);
        this.tenant = gate.tenant;
        this.id = id;
        this.nameHash = HashAlgorithm.JUMP.hash(tenant.name().getBytes(UTF_8));
        this.gate = gate;
        this.queue = queue;
    }

    @Override
    OutageEvidence.Marks marksOf(KeyState key) {
        return key.tenantMarks();
    }

    /** None, because many tenants may fail, and all share the queue's limit on parked keys. */
    @Override
    int untriedKeys() {
        return 0;
    }

    @Override
    boolean concerns(KeyState key) {
        return equals(key.outage);
    }

    @Override
    Excuse failed(KeyState key, QueueEntry entry, boolean isGet, boolean isLast, long nowMillis) {
        evidenceEndMillis = isEnabled() ? nowMillis + EVIDENCE_MILLIS : Long.MIN_VALUE;
        Excuse excuse = super.failed(key, entry, isGet, isLast, nowMillis);
        if (!isGet && isOn() && queue.withholdsRetries()) {
            gate.setAwaitsTurn(true); // Its untried keys would otherwise take every probe.
        }
        return excuse;
    }

    @Override
    void countKey(int sign) {
        super.countKey(sign);
        queue.countKey(sign);
        if (!hasFailingKeys()) {
            gate.setAwaitsTurn(false);
            queue.changed(this);
        }
    }

    // Retries.

    @Override
    boolean withholdsRetries() {
        return super.withholdsRetries() || queue.withholdsRetries();
    }

    @Override
    boolean probesWholeQueue() {
        return queue.probesWholeQueue();
    }

    @Override
    long dueMillis(long usualMillis, long nowMillis) {
        return queue.dueMillis(super.dueMillis(usualMillis, nowMillis), nowMillis);
    }

    @Override
    void allowOne() {
        gate.setAwaitsTurn(false);
        super.allowOne();
        queue.allowOne();
    }

    @Override
    boolean releaseProbe() {
        return !gate.awaitsTurn && super.releaseProbe();
    }

    /** Lets the tenant send the queue's next probe. Returns whether that has released a key. */
    boolean takeTurn() {
        gate.setAwaitsTurn(false);
        return releaseProbe();
    }

    /** Ends what the queue's outage has withheld. If the tenant has an outage of its own, it sends a probe. */
    void queueRecovers() {
        takeTurn();
        if (!withholdsRetries()) {
            releaseWithheld();
        }
    }

    // Timers.

    /** Whether it has nothing left to limit or to remember. */
    boolean isOver() {
        return !hasFailingKeys()
                && super.nextDueMillis() == QueueEntry.NEVER
                && (evidenceEndMillis == Long.MIN_VALUE
                        || tenant.isIdle()
                        || (evidence.ofConsumers.isEmpty() && evidence.ofGets.isEmpty()));
    }

    @Override
    long nextDueMillis() {
        long dueMillis = super.nextDueMillis();
        return dueMillis == QueueEntry.NEVER && !hasFailingKeys() ? evidenceEndMillis : dueMillis;
    }

    @Override
    void tick(long nowMillis) {
        super.tick(nowMillis);
        evidenceEndMillis = nowMillis < evidenceEndMillis ? evidenceEndMillis : Long.MIN_VALUE;
    }
}
