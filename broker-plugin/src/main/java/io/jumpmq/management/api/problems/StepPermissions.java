package io.jumpmq.management.api.problems;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.http.Call;
import io.jumpmq.security.Permission.Operation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells a user which permission is missing for the next step of a {@link Problem}. A user sees more rows than they may
 * resolve: a monitor sees all, and may need to hand each of them on.
 */
final class StepPermissions {
    private StepPermissions() {}

    /** Returns the row with the field {@code permitted}. If that is false, the advice ends with the reason. */
    static Map<String, @Nullable Object> addTo(Map<String, @Nullable Object> row, Call call) {
        Map<String, @Nullable Object> marked = new LinkedHashMap<>(row);
        Object needs = marked.remove(Problem.NEEDS);
        String missing = needs == null ? "" : missing(Needs.of(Listing.map(needs)), row, call);
        if (NodeProblems.CLUSTER_STATUS.equals(row.get("command")) && !call.isMonitor()) {
            missing = "the tag monitoring";
        } else if (ProblemKind.SHOVEL_STOPPED.text().equals(row.get("kind")) && !call.isPolicymaker()) {
            missing = missing.isEmpty() ? "the tag policymaker" : "the tag policymaker and " + missing;
        }
        if (row.containsKey(Problem.SKIP)
                && !missing(Needs.CHANGE_QUEUE, row, call).isEmpty()) {
            marked.remove(Problem.SKIP);
        }
        marked.put("permitted", missing.isEmpty());
        if (!missing.isEmpty()) {
            marked.put("advice", row.get("advice") + " You lack " + missing + " for this step.");
        }
        return marked;
    }

    private static String missing(Needs needs, Map<String, @Nullable Object> row, Call call) {
        VirtualHost vhost = call.broker().catalog().vhost(String.valueOf(row.get("vhost")));
        if (vhost == null) {
            return "";
        }
        if (!call.user().mayEnter(vhost.name())) {
            return "access to the virtual host";
        }
        return Stream.of(
                        missing(call, vhost, needs.onQueue(), "queue", String.valueOf(row.get("name"))),
                        missing(call, vhost, needs.onExchange(), "exchange", String.valueOf(row.get("exchange"))))
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining(" and "));
    }

    private static String missing(Call call, VirtualHost vhost, List<Operation> needed, String kind, String name) {
        String operations = needed.stream()
                .filter(operation -> !call.authorization(vhost).allows(operation, name))
                .map(operation -> operation.name().toLowerCase(Locale.ROOT))
                .sorted()
                .collect(Collectors.joining(" and "));
        return operations.isEmpty() ? "" : operations + " permission on the " + kind;
    }
}
