package io.jumpmq.management.api.contents;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.TenantListing;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.http.HttpError;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks the keys that operators give for a queue whose keys are known as {@code TENANT/KEY}. */
final class TenantKeys {
    private static final String FORM =
            "its keys are known as TENANT/KEY, or /KEY without a tenant: give the key in that form";

    private TenantKeys() {}

    /**
     * Returns the key as the queue knows it, and refuses one that lacks its tenant.
     *
     * @param tenant null unless the request names the tenant separately
     */
    static byte[] full(QueueRecord queue, byte[] key, @Nullable String tenant) {
        MessageKeys keys = qualifying(queue);
        if (tenant != null) {
            TenantOverride.requireTenants(queue);
            if (keys == null) {
                throw HttpError.badRequest("the keys of " + queue + " contain their tenant: give the key alone");
            }
            return MessageKeys.join(key, TenantFields.name(tenant));
        } else if (keys != null && keys.tenantOfKey(key) == null) {
            throw HttpError.badRequest(queue + " has tenants, so " + FORM);
        }
        return key;
    }

    /**
     * As {@link #full}, for a request that would succeed for any key. A key such as {@code orders/7} only seems to have a
     * tenant, so the queue's leader must also know that tenant.
     */
    static byte[] known(LeaderRequests leaders, QueueRecord queue, byte[] key, @Nullable String tenant) {
        MessageKeys keys = qualifying(queue);
        String implied = keys == null || tenant != null ? null : keys.tenantOfKey(key);
        if (implied != null) {
            TenantListing found =
                    leaders.ask(queue, (leader, loop, reply) -> leader.tenants(loop, 0, List.of(implied), reply));
            if (found.backlogs().isEmpty()) {
                throw new HttpError(404, "no_tenant", queue + " has seen no tenant '" + implied + "': " + FORM);
            }
        }
        return full(queue, key, tenant);
    }

    /** Whether a queue knows a key as {@code full}, and an operator has given it without its tenant. */
    static boolean lacksTenant(byte[] given, byte[] full, @Nullable QueueRecord queue) {
        MessageKeys keys = queue == null ? null : qualifying(queue);
        String tenant = keys == null ? null : keys.tenantOfKey(full);
        return tenant != null && Arrays.equals(MessageKeys.join(given, tenant), full);
    }

    /** Null unless the queue's keys have the form {@code TENANT/KEY}. */
    private static @Nullable MessageKeys qualifying(QueueRecord queue) {
        ElasticSettings elastic = queue.settings().elastic();
        MessageKeys keys = elastic == null ? null : new MessageKeys(elastic);
        return keys != null && keys.qualifies() ? keys : null;
    }
}
