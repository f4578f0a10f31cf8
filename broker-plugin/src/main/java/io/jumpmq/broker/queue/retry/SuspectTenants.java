package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The tenants whose messages are all {@linkplain Suspects suspects}, because one has ended a consumer in its trial, and
 * consumers have settled none since. Such a tenant waits for its next trial as a whole, so that its keys are not parked.
 */
final class SuspectTenants {

    private static final class Evidence {
        final long firstKeyId;

        /** Its messages count as having been at this many departures, which sets the time limit of their trials. */
        int departures = Suspect.MIN_DEPARTURES;

        /** False from a trial that has run out of time until the next departure with one of its messages. */
        boolean needsTrials;

        /** When it last ended a consumer; {@link QueueEntry#NEVER} while only one of its keys has. */
        long endedConsumerAtMillis = QueueEntry.NEVER;

        Evidence(long firstKeyId) {
            this.firstKeyId = firstKeyId;
        }

        /** Whether the tenant must wait between its trials. */
        boolean limitsTrials() {
            return endedConsumerAtMillis != QueueEntry.NEVER;
        }
    }

    private final Backlog ready;
    private final FatalMessages fatal;
    private final Map<Tenant, Evidence> byTenant = new LinkedHashMap<>(0);

    SuspectTenants(Backlog ready, FatalMessages fatal) {
        this.ready = ready;
        this.fatal = fatal;
    }

    /** Null if the queue has no tenants, or only relays the message. */
    @Nullable Tenant tenantOf(QueueEntry entry) {
        return entry.relayed() ? null : ready.tenantOf(entry);
    }

    private @Nullable Evidence find(QueueEntry entry) {
        return byTenant.isEmpty() ? null : byTenant.get(tenantOf(entry));
    }

    /** The number of departures that count against a message because of its tenant; 0 unless that makes it a suspect. */
    int departuresOf(QueueEntry entry) {
        Evidence evidence = find(entry);
        return evidence != null && evidence.needsTrials ? evidence.departures : 0;
    }

    /**
     * The earliest time of the next trial of a message's tenant. If the queue has been without consumers, the other
     * tenants get as much time as the restart took.
     *
     * @param consumedSinceMillis when the queue last got a consumer after having none
     */
    long earliestTrialMillis(QueueEntry entry, long consumedSinceMillis, long maxRestartMillis) {
        Evidence evidence = find(entry);
        if (evidence == null || !evidence.limitsTrials()) {
            return Long.MIN_VALUE;
        }
        long restartMillis = Math.min(consumedSinceMillis - evidence.endedConsumerAtMillis, maxRestartMillis);
        // Each trial costs a worker, so they are as far apart as probes.
        return Math.max(
                evidence.endedConsumerAtMillis + FailureBudget.MAX_PROBE_INTERVAL_MILLIS,
                consumedSinceMillis + restartMillis);
    }

    /** Notes that a message has ended the consumer of its trial. */
    void endedConsumer(QueueEntry entry, long nowMillis) {
        Tenant tenant = tenantOf(entry);
        if (tenant != null) {
            byTenant.keySet().removeIf(other -> !other.equals(tenant) && other.isIdle());
            long keyId = ready.keyId(entry.message(), entry.position());
            Evidence evidence = byTenant.computeIfAbsent(tenant, unused -> new Evidence(keyId));
            evidence.needsTrials = true;
            fatal.endedConsumer(entry, tenant, evidence.limitsTrials());
            if (keyId != evidence.firstKeyId || evidence.limitsTrials()) {
                evidence.endedConsumerAtMillis = nowMillis;
            }
        }
    }

    /** Lets a tenant's messages go without trials, because consumers settle too slowly for them, or only in batches. */
    void timedOut(@Nullable Tenant tenant) {
        Evidence evidence = byTenant.get(tenant);
        if (evidence != null) {
            evidence.needsTrials = false;
        }
    }

    /** Resumes the trials of a tenant that has timed out, with a longer time limit. */
    void departed(QueueEntry entry) {
        Evidence evidence = find(entry);
        if (evidence != null && !evidence.needsTrials) {
            evidence.needsTrials = true;
            evidence.departures = Math.min(Suspect.MAX_DEPARTURES, evidence.departures + 1);
        }
    }

    /** Stops suspecting a message's tenant, and returns whether it was suspected. */
    boolean forget(QueueEntry entry) {
        Tenant tenant = byTenant.isEmpty() ? null : tenantOf(entry);
        Evidence evidence = byTenant.remove(tenant);
        if (tenant == null || evidence == null) {
            return false;
        } else if (evidence.limitsTrials()) {
            fatal.acquitted(tenant);
        }
        tenant.awaitTrial(Long.MIN_VALUE);
        return true;
    }

    void forgetAll() {
        offerAll();
        byTenant.clear();
    }

    /** Lets the queue offer the tenants' messages again, because a trial may begin. */
    void offerAll() {
        byTenant.keySet().forEach(tenant -> tenant.awaitTrial(Long.MIN_VALUE));
    }
}
