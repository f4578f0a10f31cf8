package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.value.FieldTable;

/**
 * A consumer, for operators.
 *
 * @param timeoutMillis how long it may take to acknowledge a delivery; 0: no limit
 * @param active whether it gets messages now, and does not wait for a single active consumer to leave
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
