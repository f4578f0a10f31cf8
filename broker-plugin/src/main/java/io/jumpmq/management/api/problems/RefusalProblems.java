package io.jumpmq.management.api.problems;

import io.jumpmq.broker.request.RefusedRequests;
import io.jumpmq.broker.request.Requester;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import io.jumpmq.text.Amounts;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The rows for workers whose requests this node or router refuses repeatedly, for a reason that does not pass by itself. */
final class RefusalProblems {
    private RefusalProblems() {}

    static List<Map<String, @Nullable Object>> of(Node node, Predicate<Requester> isVisible) {
        long nowMillis = node.clock().nowMillis();
        return node.broker().refusedRequests().repeatedMistakes(nowMillis).stream()
                .filter(refusals -> isVisible.test(refusals.kind().requester()))
                .map(refusals -> row(node.name(), refusals, nowMillis))
                .toList();
    }

    /** As with connections, a user without the tag {@code monitoring} sees only its own. */
    static List<Map<String, @Nullable Object>> of(Node node, Call call) {
        return of(
                node,
                requester -> call.isMonitor()
                        || (requester.user().equals(call.user().name())
                                && call.user().mayEnter(requester.vhost())));
    }

    private static Map<String, @Nullable Object> row(String node, RefusedRequests.Refusals refusals, long nowMillis) {
        RefusedRequests.Kind kind = refusals.kind();
        String cause = "'" + node + "' has refused " + Amounts.counted(refusals.count(), "request")
                + " to amq.delivery from the user '" + kind.requester().user() + "': "
                + kind.result().cause() + ". The last came"
                + (refusals.clientName() == null ? "" : " from the client '" + refusals.clientName() + "',")
                + " on the connection " + refusals.connection() + ".";
        return new Problem("vhost", kind.requester().vhost(), kind.requester().vhost())
                .is(ProblemKind.REQUESTS_REFUSED, nowMillis - refusals.sinceMillis(), cause)
                .next(
                        kind.result().remedy() + ". This warning ends " + RefusedRequests.QUIET_MILLIS / 60_000
                                + " minutes after the last refusal.",
                        "jumpmq ctl list_connections name user client_properties");
    }
}
