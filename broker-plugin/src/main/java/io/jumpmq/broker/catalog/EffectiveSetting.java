package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A setting of an elastic queue that is in effect, and where its value comes from.
 *
 * @param key the policy key, or the argument without {@code x-}
 * @param value a text or a number; null means none, such as no limit
 * @param policy the name of the policy, if that is the source
 */
public record EffectiveSetting(
        String key,
        @Nullable Object value,
        Source source,
        @Nullable String policy) {
    public enum Source {
        DEFAULT,
        ARGUMENT,
        POLICY,
        OPERATOR_POLICY
    }

    /**
     * The settings of an elastic queue; none for another queue. Those that depend on a feature that is off are left
     * out. Any thread.
     *
     * @param defaultDeliveryLimit the server's, for quorum queues
     */
    public static List<EffectiveSetting> of(QueueRecord queue, int defaultDeliveryLimit) {
        QueueSettings settings = queue.settings();
        ElasticSettings elastic = settings.elastic();
        if (elastic == null) {
            return List.of();
        }
        Listing listing = new Listing(queue);
        listing.addBuckets(elastic);
        listing.addRetries(settings.retry());
        listing.addGivingUp(settings, settings.quorum() ? defaultDeliveryLimit : Integer.MAX_VALUE);
        listing.addDeduplication(settings);
        listing.addLimits(QueueOption.DELIVERY_RATE, QueueOption.MAX_UNACKED, settings.limits());
        if (elastic.tenants() != null) {
            listing.addTenants(elastic.tenants());
        }
        return listing.all;
    }

    private static final class Listing {
        final List<EffectiveSetting> all = new ArrayList<>();
        private final QueueRecord queue;

        Listing(QueueRecord queue) {
            this.queue = queue;
        }

        void addBuckets(ElasticSettings elastic) {
            if (elastic.hashProperty() == null) {
                add("hash-header", elastic.hashHeader());
            } else {
                add("hash-property", elastic.hashProperty());
            }
            add("elastic-buckets", elastic.buckets());
            add(QueueOption.BALANCE.key(), elastic.balance().text());
            add(ElasticArguments.BUCKET_PREFETCH, elastic.hasOneDeliveryPerKey() ? 1 : elastic.bucketPrefetch());
            add(ElasticArguments.MEMBER_GRACE, elastic.graceMillis());
            add(ElasticArguments.MEMBER_TTL, elastic.ttlMillis());
        }

        void addRetries(RetrySettings retry) {
            add(QueueOption.RETRY_TYPE.key(), word(retry.type()));
            if (retry.type() != RetrySettings.Type.DISABLED) {
                add(QueueOption.RETRY_MIN.key(), retry.minMillis());
            }
            if (retry.isEnabled()) {
                add(QueueOption.RETRY_MAX.key(), retry.maxMillis());
                add(
                        QueueOption.RETRY_MULTIPLIER.key(),
                        retry.multiplier() == RetrySettings.LINEAR ? null : retry.multiplier());
            }
        }

        void addGivingUp(QueueSettings settings, int defaultLimit) {
            add(QueueOption.ON_REJECT.key(), settings.retriesRejects() ? "retry" : "dead-letter");
            int limit = settings.deliveryLimit().orElse(defaultLimit);
            add(Policy.DELIVERY_LIMIT, limit == Integer.MAX_VALUE ? null : limit);
            if (limit < Integer.MAX_VALUE) {
                add(QueueOption.ON_DELIVERY_LIMIT.key(), settings.retry().pausesAtLimit() ? "pause" : "dead-letter");
            }
            add(QueueOption.OUTAGE_DETECTION.key(), settings.retry().incidents().probesOutages());
            add("dead-letter-exchange", settings.deadLetterExchange());
            if (settings.deadLetterExchange() != null) {
                String key = "dead-letter-strategy";
                String strategy = settings.deadLettersAtLeastOnce() ? "at-least-once" : "at-most-once";
                // At-least-once dead-lettering needs the overflow mode reject-publish. Any other mode forces
                // at-most-once, so the argument or policy that sets the mode is reported as the source of the strategy.
                boolean isRuledOut = settings.overflow() != QueueSettings.Overflow.REJECT_PUBLISH;
                EffectiveSetting cause =
                        isRuledOut ? traced("overflow", word(settings.overflow())) : traced(key, strategy);
                all.add(new EffectiveSetting(key, strategy, cause.source, cause.policy));
            }
            add("overflow", word(settings.overflow()));
        }

        void addDeduplication(QueueSettings settings) {
            boolean isOn = settings.deduplication().isEnabled();
            add(
                    QueueOption.DEDUPLICATION_WINDOW.key(),
                    isOn ? settings.deduplication().windowMillis() : null);
            if (isOn) {
                add(
                        QueueOption.DEDUPLICATION_HEADER.key(),
                        settings.deduplication().ids().header());
            }
        }

        void addTenants(TenantSettings tenants) {
            if (tenants.header() == null) {
                add(QueueOption.TENANT_WORD.key(), tenants.word());
            } else {
                add(QueueOption.TENANT_HEADER.key(), tenants.header());
            }
            addLimits(
                    QueueOption.TENANT_RATE,
                    QueueOption.TENANT_MAX_UNACKED,
                    tenants.defaults().limits());
            addCount(QueueOption.TENANT_MAX_LENGTH, tenants.defaults().maxLength());
        }

        /** Adds the limits that are set. */
        void addLimits(QueueOption rate, QueueOption maxUnacked, DeliveryLimits limits) {
            if (limits.rate() != null) {
                add(rate.key(), limits.rate().toString());
            }
            addCount(maxUnacked, limits.maxUnacked());
        }

        private void addCount(QueueOption option, int limit) {
            if (limit != DeliveryLimits.UNLIMITED) {
                add(option.key(), limit);
            }
        }

        private void add(String key, @Nullable Object value) {
            all.add(traced(key, value));
        }

        /**
         * Finds the policy or argument from which a value in effect comes. The two need not be equal: a setting of -1,
         * for example, takes effect as "no limit".
         */
        private EffectiveSetting traced(String key, @Nullable Object value) {
            EffectivePolicy effective = queue.policy();
            List<EffectiveSetting> given = Stream.of(
                            fromPolicy(key, effective.operatorPolicy()),
                            fromPolicy(key, effective.policy()),
                            fromArgument(key))
                    .flatMap(List::stream)
                    .toList();
            return given.stream()
                    .filter(one -> String.valueOf(one.value).equals(String.valueOf(value)))
                    .findFirst()
                    .or(() -> given.stream().findFirst())
                    .map(one -> new EffectiveSetting(key, value, one.source, one.policy))
                    .orElse(new EffectiveSetting(key, value, Source.DEFAULT, null));
        }

        private static List<EffectiveSetting> fromPolicy(String key, @Nullable Policy policy) {
            if (policy == null || !policy.definition().containsKey(key)) {
                return List.of();
            }
            Source source = policy.operator() ? Source.OPERATOR_POLICY : Source.POLICY;
            return List.of(new EffectiveSetting(key, policy.definition().get(key), source, policy.name()));
        }

        private List<EffectiveSetting> fromArgument(String key) {
            QueueOption option = QueueOption.of(key);
            Object given = queue.arguments().get("x-" + key);
            Object value = option == null ? given : option.parse(given);
            return value == null ? List.of() : List.of(new EffectiveSetting(key, value, Source.ARGUMENT, null));
        }

        private static String word(Enum<?> constant) {
            return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }
}
