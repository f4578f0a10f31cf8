package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.ctl.QueuesCommand.Entry;
import io.jumpmq.cli.http.ManagementClient;
import java.util.List;
import java.util.Objects;

/** {@code jumpmq queues running}: lists a queue's unacknowledged deliveries. */
final class RunningVerb {
    private static final int MAX_LISTED = 1_000;

    static final Entry ENTRY = new Entry(
            "running <queue> [--limit <n>]",
            RunningVerb::run,
            "Lists the unacknowledged deliveries with their keys, tenants and connections, the oldest first.");

    private static final List<String> COLUMNS =
            List.of("key", "tenant", "age", "extended", "holder", "client_name", "peer_address");

    private RunningVerb() {}

    private static void run(QueuesCommand command, List<String> arguments) {
        int limit = Objects.requireNonNullElse(command.limit, MAX_LISTED);
        if (limit < 1 || limit > MAX_LISTED) {
            throw CtlException.usage("--limit must be from 1 to " + MAX_LISTED + ", not " + limit);
        }
        JsonNode running = command.client()
                .get(ManagementClient.path("queues", command.vhost, arguments.get(0), "deliveries") + "?count="
                        + limit);
        if (command.asJson()) {
            command.print(running, "");
            return;
        }
        List<JsonNode> rows =
                running.path("deliveries").valueStream().map(RunningVerb::row).toList();
        int total = running.path("total").asInt();
        command.banner(command.line("Running deliveries: %,d", total)
                + (total > rows.size() ? command.line("; these %,d are the oldest", rows.size()) : ""));
        command.print(Rows.of(COLUMNS, rows));
    }

    private static JsonNode row(JsonNode delivery) {
        return delivery.<ObjectNode>deepCopy()
                .put("key", KeyVerbs.typed(delivery))
                .put("age", KeyVerbs.seconds(delivery.path("age_milliseconds")))
                .set("holder", delivery.get(delivery.hasNonNull("member") ? "member" : "consumer_tag"));
    }
}
