package io.jumpmq.session;

import org.jspecify.annotations.Nullable;

/**
 * A snapshot of an AMQP 1.0 link, for the management API.
 *
 * @param incoming whether the client is the sender
 * @param address the link's target or source; null if each message carries its own address
 * @param settled whether messages are sent pre-settled
 * @param credit the remaining link credit
 * @param unsettled the number of unsettled deliveries
 */
public record LinkInfo(
        String name, boolean incoming, @Nullable String address, boolean settled, int credit, int unsettled) {}
