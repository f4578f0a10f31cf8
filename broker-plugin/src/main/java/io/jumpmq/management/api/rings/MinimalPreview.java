package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.rings.document.ChangeDocument;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.RingPlan;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/** The HTTP API's preview of a {@link MinimalChange}. */
final class MinimalPreview {
    private MinimalPreview() {}

    /**
     * Previews a change after scaling its weights.
     *
     * @param unscaled the change as the request names it
     * @param describe gives the ordinary preview of a change
     * @throws HttpError if the ring cannot take the scaled weights
     */
    static ChangeDocument.Scaled of(
            Call call, RingChange<RingMember> unscaled, Function<RingChange<RingMember>, ChangeDocument> describe) {
        Map<RingMember, Integer> named = new LinkedHashMap<>();
        unscaled.weights().forEach((member, weight) -> {
            if (weight.changed()) {
                named.put(member, weight.after());
            }
        });
        MinimalChange<RingMember> minimal = new MinimalChange<>(unscaled.before(), named);
        MinimalReport<RingMember> report = new MinimalReport<>(
                minimal,
                new MinimalReport.Names<>(
                        MinimalPreview::name, member -> member.destination().isQueue()));
        report.misfit(buckets -> RingMemory.reserveBuckets(call, buckets)).ifPresent(MinimalPreview::refuse);
        // The ring grows by at most its own size before it shrinks again.
        RingMemory.reserveBuckets(call, 2L * unscaled.before().bucketCount());
        ChangeDocument preview =
                describe.apply(RingPlan.of(unscaled.before(), minimal.weights()).change());
        return new ChangeDocument.Scaled(
                preview, report.document(member -> isPinned(call, member), MinimalPreview::name));
    }

    private static String name(RingMember member) {
        return member.destination().name();
    }

    private static boolean isPinned(Call call, RingMember member) {
        return call.visibleVhost()
                .ringWeights()
                .of(call.at("exchange"), DestinationKind.of(member.destination()), name(member))
                .pinned();
    }

    private static void refuse(String reason) {
        throw HttpError.badRequest(reason);
    }
}
