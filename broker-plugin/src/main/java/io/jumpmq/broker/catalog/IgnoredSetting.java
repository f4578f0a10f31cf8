package io.jumpmq.broker.catalog;

import org.jspecify.annotations.Nullable;

/**
 * An argument or a policy key that is accepted and stored, but has no effect.
 *
 * @param policy the name of the policy that sets it; null for an argument
 * @param reason why it has no effect, with the remedy if there is one
 */
public record IgnoredSetting(String key, @Nullable String policy, String reason) {
    @Override
    public String toString() {
        String setting = policy == null ? "argument '" + key + "'" : "key '" + key + "' of policy '" + policy + "'";
        return setting + " has no effect: " + reason;
    }
}
