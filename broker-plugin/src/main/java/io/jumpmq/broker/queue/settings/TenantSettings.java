package io.jumpmq.broker.queue.settings;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How an elastic queue finds a message's tenant, and the tenants' rules.
 *
 * @param header the header that names the tenant; null if a word of the key does
 * @param word the number of that dot-separated word, counted from 1; 0 if a header names the tenant
 * @param overridden the rules of the tenants for which an operator has changed any, by name
 */
public record TenantSettings(
        @Nullable String header, int word, TenantRules defaults, Map<String, TenantRules> overridden) {
    public TenantSettings {
        overridden = Map.copyOf(overridden);
    }

    public TenantRules rulesOf(String tenant) {
        return overridden.getOrDefault(tenant, defaults);
    }

    /** Whether the length limit of any tenant may refuse a new message. */
    boolean mayRefuse() {
        return defaults.maxLength() != DeliveryLimits.UNLIMITED
                || overridden.values().stream().anyMatch(rules -> rules.maxLength() != DeliveryLimits.UNLIMITED);
    }
}
