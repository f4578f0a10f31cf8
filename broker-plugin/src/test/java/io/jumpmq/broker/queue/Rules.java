package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.settings.DeduplicationSettings;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.IdSource;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.QueueSettings.OnReject;
import io.jumpmq.broker.queue.settings.QueueSettings.Overflow;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.RetrySettings;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Builds queue settings for tests, starting from a plain transient queue. */
final class Rules {
    private boolean quorum;
    private boolean durable;
    private boolean autoDelete;
    private OptionalLong messageTtlMillis = OptionalLong.empty();
    private OptionalLong expiresMillis = OptionalLong.empty();
    private OptionalLong maxLength = OptionalLong.empty();
    private OptionalLong maxLengthBytes = OptionalLong.empty();
    private Overflow overflow = Overflow.DROP_HEAD;
    private @Nullable String deadLetterExchange;
    private boolean deadLettersAtLeastOnce;
    private int maxPriority;
    private OptionalInt deliveryLimit = OptionalInt.empty();
    private boolean singleActiveConsumer;
    private @Nullable ElasticSettings elastic;
    private RetrySettings retry = RetrySettings.NONE;
    private OnReject onReject = OnReject.DEAD_LETTER;
    private DeduplicationSettings deduplication = DeduplicationSettings.NONE;
    DeliveryLimits limits = DeliveryLimits.NONE;
    private OptionalLong expectedWaitMillis = OptionalLong.empty();
    private OptionalLong consumerTimeoutMillis = OptionalLong.empty();

    static Rules plain() {
        return new Rules();
    }

    /** An elastic queue that handles all incidents, and retries after 1 s at first and after 60 s at most. */
    static Rules handlingIncidents() {
        RetrySettings.Incidents all = new RetrySettings.Incidents(true, true, true, true);
        return plain().elastic(ElasticSettings.DEFAULT)
                .retry(new RetrySettings(RetrySettings.Type.ALL, 1_000, 60_000, 2, false, true, 0, all));
    }

    /** Copies the settings that are fixed when a queue is declared. */
    static Rules like(QueueSettings settings) {
        Rules rules = new Rules();
        rules.quorum = settings.quorum();
        rules.durable = settings.durable();
        rules.autoDelete = settings.autoDelete();
        rules.maxPriority = settings.maxPriority();
        rules.singleActiveConsumer = settings.singleActiveConsumer();
        return rules;
    }

    Rules quorum() {
        quorum = true;
        return durable();
    }

    Rules durable() {
        durable = true;
        return this;
    }

    Rules autoDelete() {
        autoDelete = true;
        return this;
    }

    Rules messageTtl(long millis) {
        messageTtlMillis = OptionalLong.of(millis);
        return this;
    }

    Rules expires(long millis) {
        expiresMillis = OptionalLong.of(millis);
        return this;
    }

    Rules maxLength(long messages) {
        maxLength = OptionalLong.of(messages);
        return this;
    }

    Rules maxLengthBytes(long bytes) {
        maxLengthBytes = OptionalLong.of(bytes);
        return this;
    }

    Rules overflow(Overflow what) {
        overflow = what;
        return this;
    }

    Rules deadLettering() {
        deadLetterExchange = "dlx";
        return this;
    }

    Rules deadLetteringAtLeastOnce() {
        deadLettersAtLeastOnce = true;
        return deadLettering().overflow(Overflow.REJECT_PUBLISH);
    }

    Rules maxPriority(int highest) {
        maxPriority = highest;
        return this;
    }

    Rules deliveryLimit(int returns) {
        deliveryLimit = OptionalInt.of(returns);
        return this;
    }

    Rules singleActiveConsumer() {
        singleActiveConsumer = true;
        return this;
    }

    Rules elastic(ElasticSettings settings) {
        elastic = settings;
        return this;
    }

    Rules retry(RetrySettings settings) {
        retry = settings;
        return this;
    }

    Rules onReject(OnReject meaning) {
        onReject = meaning;
        return this;
    }

    Rules deduplicating(long windowMillis) {
        deduplication = new DeduplicationSettings(windowMillis, IdSource.DEFAULT);
        return this;
    }

    Rules limited(@Nullable String rate, int maxUnacked) {
        limits = new DeliveryLimits(rate == null ? null : Rate.parse(rate), maxUnacked);
        return this;
    }

    Rules expectingWait(long millis) {
        expectedWaitMillis = OptionalLong.of(millis);
        return this;
    }

    Rules timingOutAfter(long millis) {
        consumerTimeoutMillis = OptionalLong.of(millis);
        return this;
    }

    QueueSettings settings() {
        return new QueueSettings(
                quorum,
                durable,
                autoDelete,
                messageTtlMillis,
                expiresMillis,
                maxLength,
                maxLengthBytes,
                overflow,
                deadLetterExchange,
                null,
                deadLettersAtLeastOnce,
                maxPriority,
                deliveryLimit,
                singleActiveConsumer,
                consumerTimeoutMillis,
                elastic,
                retry,
                onReject,
                deduplication,
                limits,
                expectedWaitMillis);
    }
}
