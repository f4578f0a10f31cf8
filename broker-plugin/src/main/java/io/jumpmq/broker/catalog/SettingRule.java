package io.jumpmq.broker.catalog;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The columns of a row in the table of {@link QueueSetting}s. Only that table calls the methods that set them. */
public final class SettingRule {
    /** What a declaration of an existing queue must say about the setting. */
    public enum Repeat {
        /** The same as the queue's declaration, as in RabbitMQ. */
        ALWAYS,
        /**
         * The same, unless it omits all such settings, so that applications need not know of them. Earlier releases stored
         * and ignored them, so they are not read for a queue that is not elastic.
         */
        WITH_ELASTIC,
        /** The same value, or nothing. Such a setting is an <i>option</i>, which only a new declaration must get right. */
        IF_GIVEN,
        NEVER
    }

    /** The queues on which the setting has an effect. */
    public enum Fit {
        ALL("all queues"),
        CLASSIC("classic queues"),
        QUORUM("quorum queues"),
        QUORUM_OR_ELASTIC("quorum queues and elastic queues"),
        ELASTIC("elastic queues"),
        TENANTS("queues with tenants");

        private final String text;

        Fit(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }

        boolean includes(Change.QueueDeclared queue) {
            return switch (this) {
                case ALL -> true;
                case CLASSIC -> !QueueArguments.isQuorum(queue.arguments());
                case QUORUM -> QueueArguments.isQuorum(queue.arguments());
                case QUORUM_OR_ELASTIC -> QueueArguments.isQuorum(queue.arguments()) || queue.elastic();
                case ELASTIC -> queue.elastic();
                case TENANTS -> queue.tenants();
            };
        }

        /** Why the setting has no effect on another queue. */
        String reason() {
            String remedy = this == TENANTS
                    ? ": declare an elastic queue with x-tenant-header or x-tenant-word"
                    : this == ELASTIC ? " (x-elastic)" : "";
            return "it applies only to " + text + remedy;
        }
    }

    /** Whether an operator can change the argument of an existing queue. */
    public enum Changes {
        ANY_TIME("yes"),
        WITH_SORTING("yes; the queue sorts its backlog"),
        TO_ELASTIC("only to make the queue elastic"),
        WITH_TYPE("only when the queue becomes elastic"),
        NEVER("no");

        private final String text;

        Changes(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }

    private final SettingValues values;
    private final Repeat repeat;
    private @Nullable CatalogFeature feature;
    private Fit fit = Fit.ALL;
    private Changes changes = Changes.NEVER;
    private @Nullable Precedence precedence;
    private @Nullable String ownPolicyKey;
    private boolean isForOperators;
    private @Nullable Object byDefault;
    private @Nullable Object ofElasticType;

    private SettingRule(SettingValues values, Repeat repeat) {
        this.values = values;
        this.repeat = repeat;
    }

    static SettingRule required(SettingValues values) {
        return new SettingRule(values, Repeat.ALWAYS);
    }

    static SettingRule elastic(SettingValues values) {
        return new SettingRule(values, Repeat.WITH_ELASTIC).fits(Fit.ELASTIC);
    }

    static SettingRule option(SettingValues values) {
        return new SettingRule(values, Repeat.IF_GIVEN).since(CatalogFeature.QUEUE_OPTIONS);
    }

    static SettingRule uncompared(SettingValues values) {
        return new SettingRule(values, Repeat.NEVER);
    }

    SettingRule since(CatalogFeature introduced) {
        feature = introduced;
        return this;
    }

    SettingRule fits(Fit queues) {
        fit = queues;
        return this;
    }

    SettingRule changes(Changes when) {
        changes = when;
        return this;
    }

    /** Lets a user's policy set it, but no operator policy. What a policy can set can change at any time. */
    SettingRule userPolicy(Precedence wins) {
        precedence = wins;
        return changes(Changes.ANY_TIME);
    }

    SettingRule policy(Precedence wins) {
        isForOperators = true;
        return userPolicy(wins);
    }

    SettingRule policy(Precedence wins, String key) {
        ownPolicyKey = key;
        return policy(wins);
    }

    SettingRule byDefault(Object value) {
        byDefault = value;
        return this;
    }

    SettingRule forElasticType(Object value) {
        ofElasticType = value;
        return this;
    }

    public SettingValues values() {
        return values;
    }

    public Repeat repeat() {
        return repeat;
    }

    /** Whether all members know the setting. Until then, they store its argument and ignore it. */
    boolean isKnownTo(ClusterRecord cluster) {
        return feature == null || cluster.has(feature);
    }

    /** The feature that has introduced the option; empty for another setting. */
    public Optional<CatalogFeature> feature() {
        return Optional.ofNullable(feature);
    }

    public Fit fit() {
        return fit;
    }

    public Changes changes() {
        return changes;
    }

    /** Null unless a policy can set it. */
    public @Nullable Precedence precedence() {
        return precedence;
    }

    @Nullable String ownPolicyKey() {
        return ownPolicyKey;
    }

    public boolean isForOperators() {
        return isForOperators;
    }

    /** Null if there is none, or if it depends on other settings. */
    public @Nullable Object defaultValue(boolean hasElasticType) {
        return hasElasticType && ofElasticType != null ? ofElasticType : byDefault;
    }
}
