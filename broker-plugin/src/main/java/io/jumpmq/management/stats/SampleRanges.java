package io.jumpmq.management.stats;

import io.jumpmq.management.http.Call;
import org.jspecify.annotations.Nullable;

/**
 * The samples that a request wants.
 *
 * @param lengths of the numbers of messages in queues
 * @param messages of what is published, delivered and so on
 * @param octets of what goes through sockets
 */
public record SampleRanges(
        @Nullable SampleRange lengths,
        @Nullable SampleRange messages,
        @Nullable SampleRange octets) {

    public static SampleRanges of(Call call) {
        return new SampleRanges(
                SampleRange.of(call, "lengths"), SampleRange.of(call, "msg_rates"), SampleRange.of(call, "data_rates"));
    }
}
