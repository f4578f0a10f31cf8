package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.value.FieldTable;

/**
 * A snapshot of a consumer, for the management API.
 *
 * @param timeoutMillis how long the consumer may take to acknowledge a delivery; 0 for no limit
 * @param active false while another consumer is the queue's single active consumer, while this consumer is a standby of
 *     an elastic queue, or while the queue is unreachable
 */
public record ConsumerInfo(
        QueueRecord queue,
        String tag,
        boolean noAck,
        boolean exclusive,
        int prefetch,
        long timeoutMillis,
        boolean active,
        FieldTable arguments) {}
