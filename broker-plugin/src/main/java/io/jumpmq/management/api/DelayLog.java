package io.jumpmq.management.api;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs that a delayed exchange cannot deliver its due messages. */
public final class DelayLog {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private DelayLog() {}

    /** The exchange's {@code toString} names it. */
    public static void retrying(Object exchange, String queue) {
        LOG.warn(
                "{}: queue '{}' is full or down, so its due messages wait and are retried every second",
                exchange,
                queue);
    }
}
