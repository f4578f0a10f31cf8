package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.value.FieldTable;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a consumer, for the management API.
 *
 * @param member the id of its member if the queue is elastic; null if that is unknown
 * @param worker see {@code Subscription.worker}
 * @param timeoutMillis how long the consumer may take to acknowledge a delivery; 0 for no limit
 * @param active false while another consumer is the queue's single active consumer, while this consumer is a standby of
 *     an elastic queue, or while the queue is unreachable
 */
public record ConsumerInfo(
        QueueRecord queue,
        String tag,
        @Nullable String member,
        long worker,
        boolean noAck,
        boolean exclusive,
        int prefetch,
        int priority,
        long timeoutMillis,
        boolean active,
        FieldTable arguments) {}
