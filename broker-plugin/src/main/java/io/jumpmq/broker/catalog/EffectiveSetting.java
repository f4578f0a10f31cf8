package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A setting of a queue that is in effect, and where its value comes from.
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
        RetrySettings retry = settings.retry();
        int limit = settings.deliveryLimit().orElse(settings.quorum() ? defaultDeliveryLimit : Integer.MAX_VALUE);
        Listing listing = new Listing(queue);
        listing.add(
                elastic.hashProperty() == null ? QueueSetting.HASH_HEADER : QueueSetting.HASH_PROPERTY,
                QueueSetting.BUCKETS,
                QueueSetting.BALANCE);
        listing.addAs(QueueSetting.BUCKET_PREFETCH, elastic.hasOneDeliveryPerKey() ? 1L : elastic.bucketPrefetch());
        listing.add(QueueSetting.MEMBER_GRACE, QueueSetting.MEMBER_TTL, QueueSetting.RETRY_TYPE);
        if (retry.type() != RetrySettings.Type.DISABLED) {
            listing.addAs(QueueSetting.RETRY_MIN, retry.minMillis());
        }
        if (retry.isEnabled()) {
            listing.addAs(QueueSetting.RETRY_MAX, retry.maxMillis());
            listing.add(QueueSetting.RETRY_MULTIPLIER);
        }
        listing.addAs(QueueSetting.ON_REJECT, settings.retriesRejects() ? "retry" : "dead-letter");
        listing.addAs(QueueSetting.DELIVERY_LIMIT, limit == Integer.MAX_VALUE ? null : limit);
        if (limit < Integer.MAX_VALUE) {
            listing.addAs(QueueSetting.ON_DELIVERY_LIMIT, retry.pausesAtLimit() ? "pause" : "dead-letter");
        }
        listing.addAs(QueueSetting.OUTAGE_DETECTION, retry.incidents().probesOutages());
        listing.addDeadLetters(settings);
        listing.add(QueueSetting.OVERFLOW, QueueSetting.DEDUPLICATION_WINDOW);
        if (settings.deduplication().isEnabled()) {
            listing.add(QueueSetting.DEDUPLICATION_HEADER);
        }
        listing.addIfSet(QueueSetting.DELIVERY_RATE, QueueSetting.MAX_UNACKED, QueueSetting.EXPECTED_WAIT);
        if (queue.hasTenants()) {
            listing.addIfSet(
                    QueueSetting.TENANT_HEADER,
                    QueueSetting.TENANT_WORD,
                    QueueSetting.TENANT_RATE,
                    QueueSetting.TENANT_MAX_UNACKED,
                    QueueSetting.TENANT_MAX_LENGTH);
        }
        return listing.all;
    }

    /** The same for an elastic queue, with the other settings that fit it. For a plain queue, all that fit. Any thread. */
    public static Collection<EffectiveSetting> all(QueueRecord queue, int defaultDeliveryLimit) {
        Map<String, EffectiveSetting> all = new LinkedHashMap<>();
        Stream.of(QueueSetting.values())
                .filter(setting -> setting.rule().fit().includes(queue.current()) && setting != QueueSetting.ELASTIC)
                .forEach(setting -> all.put(setting.key(), queue.setting(setting)));
        String limit = QueueSetting.DELIVERY_LIMIT.key();
        if (queue.settings().quorum()
                && queue.settings().deliveryLimit().isEmpty()
                && defaultDeliveryLimit < Integer.MAX_VALUE) {
            all.put(limit, new EffectiveSetting(limit, defaultDeliveryLimit, Source.DEFAULT, null));
        }
        of(queue, defaultDeliveryLimit).forEach(setting -> all.put(setting.key, setting));
        return all.values();
    }

    private static final class Listing {
        final List<EffectiveSetting> all = new ArrayList<>();
        private final QueueRecord queue;

        Listing(QueueRecord queue) {
            this.queue = queue;
        }

        void add(QueueSetting... settings) {
            Stream.of(settings).map(queue::setting).forEach(all::add);
        }

        void addIfSet(QueueSetting... settings) {
            Stream.of(settings)
                    .map(queue::setting)
                    .filter(one -> one.value != null)
                    .forEach(all::add);
        }

        /** Adds a setting whose value takes effect as another, such as a limit of -1 as none. */
        void addAs(QueueSetting setting, @Nullable Object value) {
            addAs(setting, value, queue.setting(setting));
        }

        private void addAs(QueueSetting setting, @Nullable Object value, EffectiveSetting cause) {
            all.add(new EffectiveSetting(setting.key(), value, cause.source, cause.policy));
        }

        /** Any overflow but reject-publish rules out at-least-once, so it then counts as the strategy's source. */
        void addDeadLetters(QueueSettings settings) {
            add(QueueSetting.DEAD_LETTER_EXCHANGE);
            if (settings.deadLetterExchange() != null) {
                boolean isRuledOut = settings.overflow() != QueueSettings.Overflow.REJECT_PUBLISH;
                addAs(
                        QueueSetting.DEAD_LETTER_STRATEGY,
                        settings.deadLettersAtLeastOnce() ? "at-least-once" : "at-most-once",
                        queue.setting(isRuledOut ? QueueSetting.OVERFLOW : QueueSetting.DEAD_LETTER_STRATEGY));
            }
        }
    }
}
