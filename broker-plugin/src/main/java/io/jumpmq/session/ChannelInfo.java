package io.jumpmq.session;

import io.jumpmq.metrics.ChannelCounters;
import java.util.List;

/**
 * A snapshot of a channel or AMQP 1.0 session, for the management API.
 *
 * @param prefetch the prefetch limit of each new consumer; 0 for no limit
 * @param channelPrefetch the prefetch limit that all consumers share; 0 for no limit
 * @param unacknowledged deliveries that await an acknowledgement
 * @param unconfirmed published messages that await a confirm
 * @param uncommitted published messages that await the transaction's commit
 * @param acksUncommitted acknowledgements that await the transaction's commit
 * @param links the links of a session; empty for a channel
 */
public record ChannelInfo(
        int number,
        boolean confirms,
        boolean transactional,
        int prefetch,
        int channelPrefetch,
        int unacknowledged,
        int unconfirmed,
        int uncommitted,
        int acksUncommitted,
        ChannelCounters counters,
        List<ConsumerInfo> consumers,
        List<LinkInfo> links) {}
