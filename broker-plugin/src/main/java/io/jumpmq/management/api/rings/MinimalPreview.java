package io.jumpmq.management.api.rings;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingPlan;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The HTTP API's preview of a {@link MinimalChange}. */
final class MinimalPreview {
    private MinimalPreview() {}

    /**
     * Previews a change after scaling its weights.
     *
     * @param unscaled the change as the request names it
     * @param describe gives the ordinary preview of a change
     * @throws HttpError if the ring cannot take the scaled weights, or would stall
     */
    static Map<String, @Nullable Object> of(
            Call call,
            RingChange<RingMember> unscaled,
            Function<RingChange<RingMember>, Map<String, @Nullable Object>> describe) {
        Map<RingMember, Integer> named = new LinkedHashMap<>();
        unscaled.weights().forEach((member, weight) -> {
            if (weight.changed()) {
                named.put(member, weight.after());
            }
        });
        MinimalChange<RingMember> minimal = new MinimalChange<>(
                unscaled.before(),
                named,
                new MinimalChange.Names<>(
                        MinimalChange.Names.ofExchange(call.at("vhost"), call.at("exchange")),
                        MinimalPreview::name,
                        member -> member.destination().isQueue()));
        minimal.misfit(buckets -> RingMemory.reserveBuckets(call, buckets)).ifPresent(MinimalPreview::refuse);
        // The ring grows by at most its own size before it shrinks again.
        RingMemory.reserveBuckets(call, 2L * unscaled.before().bucketCount());
        Map<String, @Nullable Object> preview =
                describe.apply(RingPlan.of(unscaled.before(), minimal.weights()).change());
        JsonNode forecast = Json.node(Json.text(Collections.singletonMap("wait", preview.get("wait"))));
        minimal.stall(forecast).ifPresent(MinimalPreview::refuse);
        preview.put(
                MinimalChange.FIELD,
                minimal.document(forecast, member -> isPinned(call, member), MinimalPreview::name));
        return preview;
    }

    private static String name(RingMember member) {
        return member.destination().name();
    }

    private static boolean isPinned(Call call, RingMember member) {
        return call.visibleVhost()
                        .operatorWeights()
                        .pin(call.at("exchange"), DestinationKind.of(member.destination()), name(member))
                != null;
    }

    private static void refuse(String reason) {
        throw HttpError.badRequest(reason);
    }
}
