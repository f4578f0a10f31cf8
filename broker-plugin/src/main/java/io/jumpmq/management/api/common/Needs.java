package io.jumpmq.management.api.common;

import static io.jumpmq.security.Permission.Operation.CONFIGURE;
import static io.jumpmq.security.Permission.Operation.READ;
import static io.jumpmq.security.Permission.Operation.WRITE;

import io.jumpmq.management.http.Call;
import io.jumpmq.security.Permission.Operation;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The permissions that an operation needs in addition to access to the virtual host. Its route enforces them, and
 * {@code StepPermissions} names those that a user lacks.
 */
public record Needs(List<Operation> onQueue, List<Operation> onExchange) {
    public static final Needs VHOST_ACCESS = new Needs(List.of(), List.of());
    public static final Needs READ_QUEUE = new Needs(List.of(READ), List.of());
    public static final Needs CHANGE_QUEUE = new Needs(List.of(WRITE, READ), List.of());
    public static final Needs RING_WEIGHT = new Needs(List.of(WRITE), List.of(READ));
    public static final Needs CONFIGURE_QUEUE = new Needs(List.of(CONFIGURE), List.of());
    public static final Needs RETIREMENT = new Needs(List.of(WRITE, READ), List.of(WRITE, READ));

    public void requireOnQueue(Call call, String queue) {
        onQueue.forEach(operation -> call.require(call.vhost(), operation, "queue", queue));
    }

    public void requireOnExchange(Call call, String exchange) {
        onExchange.forEach(operation -> call.require(call.vhost(), operation, "exchange", exchange));
    }

    /** The form in which one node sends it to another. */
    public Map<String, List<String>> document() {
        return Map.of(
                "queue", onQueue.stream().map(Operation::name).toList(),
                "exchange", onExchange.stream().map(Operation::name).toList());
    }

    /** Reads a {@link #document}. */
    public static Needs of(Map<String, @Nullable Object> document) {
        return new Needs(operations(document.get("queue")), operations(document.get("exchange")));
    }

    private static List<Operation> operations(@Nullable Object names) {
        return names instanceof List<?> list
                ? list.stream()
                        .map(name -> Operation.valueOf(String.valueOf(name)))
                        .toList()
                : List.of();
    }
}
