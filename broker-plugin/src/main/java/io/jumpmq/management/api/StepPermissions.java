package io.jumpmq.management.api;

import static io.jumpmq.security.Permission.Operation.READ;
import static io.jumpmq.security.Permission.Operation.WRITE;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.http.Call;
import io.jumpmq.security.Permission.Operation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells a user which permission is missing for the next step of a {@link Problem}. A user sees more rows than they may
 * resolve: a monitor sees all, and may need to hand each of them on.
 */
final class StepPermissions {
    /** The kinds whose step needs the tenant's name, which only a reader of the queue sees. */
    private static final Set<String> OF_A_TENANT = Set.of("flood", "tenant_outage", "tenant_paused", "tenant_limited");

    private record Needs(List<Operation> onQueue, List<Operation> onExchange) {}

    private StepPermissions() {}

    /** Returns the row with the field {@code permitted}. If that is false, the advice ends with the reason. */
    static Map<String, @Nullable Object> addTo(Map<String, @Nullable Object> row, Call call) {
        String missing = missing(row, call);
        Map<String, @Nullable Object> marked = new LinkedHashMap<>(row);
        marked.put("permitted", missing.isEmpty());
        if (!missing.isEmpty()) {
            marked.put("advice", row.get("advice") + " You lack " + missing + " for this step.");
        }
        return marked;
    }

    /** Returns null for a step that is open to everyone who sees the row. */
    private static @Nullable Needs needs(Map<String, @Nullable Object> row) {
        return switch (NextCommand.verbOf(String.valueOf(row.get("command")))) {
            case "ring drain" -> new Needs(List.of(READ, WRITE), List.of(READ, WRITE));
            case "queues resume", "queues skip", "queues set-tenant" -> new Needs(List.of(READ, WRITE), List.of());
            case "queues stuck", "queues tenants" -> new Needs(List.of(READ), List.of());
            case "ctl restart_shovel" -> new Needs(List.of(), List.of());
            default ->
                OF_A_TENANT.contains(String.valueOf(row.get("kind"))) ? new Needs(List.of(READ), List.of()) : null;
        };
    }

    private static String missing(Map<String, @Nullable Object> row, Call call) {
        Needs needs = needs(row);
        VirtualHost vhost = call.broker().catalog().vhost(String.valueOf(row.get("vhost")));
        if (needs == null || vhost == null) {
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
                .collect(Collectors.joining(" and "));
        return operations.isEmpty() ? "" : operations + " permission on the " + kind;
    }
}
