package io.jumpmq.management.stats;

import io.jumpmq.management.http.Call;
import org.jspecify.annotations.Nullable;

/**
 * The samples that a request asks for; each range is null if it asks for none.
 *
 * @param lengths for queue lengths
 * @param messages for message counters, such as publishes and deliveries
 * @param octets for the bytes that sockets send and receive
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
