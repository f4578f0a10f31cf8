package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The list verbs: each one's API resource, its columns, and the API fields behind those columns. */
final class Listings {
    private static final int MAX_COLUMNS = 64;
    private static final int TOO_LARGE = 413;
    private static final int PAGE_SIZE = 250;

    /** The columns that are printed as JSON in every output format. */
    private static final Set<String> AS_JSON = Set.of("definition", "value", "limits");

    private Listings() {}

    /**
     * One list verb.
     *
     * @param banner the line printed before the list; {@code %s} is the virtual host, or the first argument
     * @param path gives the API path for a virtual host and the verb's arguments
     * @param columns the available columns and their API fields; a dot selects a nested field, and a leading {@code =}
     *     marks a constant
     * @param usual the default columns
     * @param choosable whether the user can choose the columns
     */
    record Listing(
            String banner,
            BiFunction<String, List<String>, String> path,
            Map<String, String> columns,
            List<String> usual,
            boolean choosable) {

        Verb verb(String usage, int min) {
            return new Verb(usage, min, choosable ? MAX_COLUMNS : min, this::run);
        }

        /** The names of all available columns. */
        List<String> names() {
            return List.copyOf(columns.keySet());
        }

        private void run(CtlCommand ctl, List<String> arguments) {
            List<String> shown = choosable && !arguments.isEmpty() ? columns(arguments) : usual;
            ctl.banner(ctl.line(banner, choosable || arguments.isEmpty() ? ctl.vhost : arguments.get(0)));
            ctl.print(rows(ctl, arguments, shown));
        }

        Rows rows(CtlCommand ctl, List<String> arguments) {
            return rows(ctl, arguments, usual);
        }

        private Rows rows(CtlCommand ctl, List<String> arguments, List<String> shown) {
            List<List<JsonNode>> rows = new ArrayList<>();
            Predicate<JsonNode> isWanted = wanted(ctl);
            fetch(ctl.client(), path.apply(ctl.vhost, arguments), fields(ctl, shown), item -> {
                if (isWanted.test(item)) {
                    rows.add(shown.stream().map(column -> value(item, column)).toList());
                }
            });
            return new Rows(shown, rows);
        }

        /** The API fields that these columns and the filters read, separated by commas. */
        private String fields(CtlCommand ctl, List<String> shown) {
            boolean isFiltered = ctl.local || ctl.online != ctl.offline;
            return Stream.concat(
                            shown.stream().map(column -> columns.getOrDefault(column, column)),
                            isFiltered ? Stream.of("node", "state") : Stream.empty())
                    .filter(field -> !field.startsWith("="))
                    .collect(Collectors.joining(","));
        }

        /** Fetches these fields of a list: at once, or page by page if the node has too little memory for that. */
        private static void fetch(ManagementClient client, String path, String fields, Consumer<JsonNode> items) {
            String whole = path + (path.contains("?") ? "&" : "?") + "columns=" + fields;
            try {
                client.get(whole).forEach(items);
            } catch (ManagementException e) {
                if (e.status() != TOO_LARGE) {
                    throw e;
                }
                String paged = whole + "&page_size=" + PAGE_SIZE + "&page=";
                for (int page = 1, pages = 1; page <= pages; page++) {
                    JsonNode answer = client.get(paged + page);
                    answer.path("items").forEach(items);
                    pages = answer.path("page_count").asInt();
                }
            }
        }

        /** The filter for --local, --online and --offline. */
        private static Predicate<JsonNode> wanted(CtlCommand ctl) {
            if (ctl.local) {
                JsonNode asked =
                        ctl.client().get(ManagementClient.path("cluster")).path("node");
                return item -> item.path("node").equals(asked);
            }
            return item ->
                    ctl.online == ctl.offline || item.path("state").asText().equals("down") == ctl.offline;
        }

        /** Parses the requested columns. One argument may list several, separated by commas. */
        private List<String> columns(List<String> arguments) {
            List<String> asked = arguments.stream()
                    .flatMap(argument -> List.of(argument.split(",", -1)).stream())
                    .toList();
            List<String> unknown = asked.stream()
                    .filter(column -> !columns.containsKey(column))
                    .toList();
            if (!unknown.isEmpty()) {
                throw CtlException.usage("Info key(s) " + String.join(",", unknown)
                        + " are not supported; valid keys are " + String.join(", ", columns.keySet()));
            }
            return asked;
        }

        private JsonNode value(JsonNode item, String column) {
            String field = columns.getOrDefault(column, column);
            if (field.startsWith("=")) {
                return TextNode.valueOf(field.substring(1));
            }
            JsonNode value = item;
            for (String step : field.split("\\.", -1)) {
                value = value.path(step);
            }
            if (AS_JSON.contains(column)) {
                return TextNode.valueOf(value.toString());
            }
            return value instanceof MissingNode ? TextNode.valueOf("") : value;
        }
    }

    private static Map<String, String> columns(String... names) {
        Map<String, String> columns = new LinkedHashMap<>();
        for (String name : names) {
            int equals = name.indexOf('=');
            columns.put(equals < 0 ? name : name.substring(0, equals), equals < 0 ? name : name.substring(equals + 1));
        }
        return columns;
    }

    private static String inVhost(String resource, String vhost) {
        return ManagementClient.path(resource, vhost);
    }

    static final Listing QUEUES = new Listing(
            "Timeout: 60.0 seconds ...\nListing queues for vhost %s ...",
            (vhost, unused) -> inVhost("queues", vhost),
            columns(
                    "name",
                    "durable",
                    "auto_delete",
                    "arguments",
                    "policy",
                    "operator_policy",
                    "effective_policy_definition",
                    "effective_settings",
                    "exclusive",
                    "exclusive_consumer_tag",
                    "single_active_consumer_tag",
                    "messages_ready",
                    "messages_unacknowledged",
                    "messages",
                    "messages_ram",
                    "messages_ready_ram",
                    "messages_unacknowledged_ram",
                    "messages_persistent",
                    "messages_paged_out",
                    "message_bytes",
                    "message_bytes_ready",
                    "message_bytes_unacknowledged",
                    "message_bytes_ram",
                    "message_bytes_persistent",
                    "message_bytes_paged_out",
                    "consumers",
                    "consumer_utilisation",
                    "consumer_capacity",
                    "memory",
                    "state",
                    "type",
                    "vhost",
                    "node",
                    "leader",
                    "members",
                    "online",
                    "in_sync",
                    "under_replicated=replication.under_replicated",
                    "majority_zone=replication.majority_zone"),
            List.of("name", "messages"),
            true);

    static final Listing EXCHANGES = new Listing(
            "Listing exchanges for vhost %s ...",
            (vhost, unused) -> inVhost("exchanges", vhost),
            columns("name", "type", "durable", "auto_delete", "internal", "arguments", "policy", "messages_delayed"),
            List.of("name", "type"),
            true);

    static final Listing BINDINGS = new Listing(
            "Listing bindings for vhost %s...",
            (vhost, unused) -> inVhost("bindings", vhost),
            columns(
                    "source_name=source",
                    "source_kind==exchange",
                    "destination_name=destination",
                    "destination_kind=destination_type",
                    "routing_key",
                    "arguments"),
            List.of("source_name", "source_kind", "destination_name", "destination_kind", "routing_key", "arguments"),
            true);

    static final Listing CONNECTIONS = new Listing(
            "Listing connections ...",
            (unused, arguments) -> ManagementClient.path("connections"),
            columns(
                    "name",
                    "pid=name",
                    "port",
                    "host",
                    "peer_port",
                    "peer_host",
                    "ssl",
                    "ssl_protocol",
                    "ssl_cipher",
                    "state",
                    "channels",
                    "protocol",
                    "auth_mechanism",
                    "user",
                    "vhost",
                    "timeout",
                    "frame_max",
                    "channel_max",
                    "client_properties",
                    "recv_oct",
                    "recv_cnt",
                    "send_oct",
                    "send_cnt",
                    "send_pend",
                    "connected_at",
                    "node"),
            List.of("user", "peer_host", "peer_port", "state"),
            true);

    static final Listing CHANNELS = new Listing(
            "Listing channels ...",
            (unused, arguments) -> ManagementClient.path("channels"),
            columns(
                    "pid=name",
                    "name",
                    "connection=connection_details.name",
                    "number",
                    "user",
                    "vhost",
                    "transactional",
                    "confirm",
                    "consumer_count",
                    "messages_unacknowledged",
                    "messages_uncommitted",
                    "acks_uncommitted",
                    "messages_unconfirmed",
                    "prefetch_count",
                    "global_prefetch_count",
                    "state"),
            List.of("pid", "user", "consumer_count", "messages_unacknowledged"),
            true);

    static final Listing CONSUMERS = new Listing(
            "Listing consumers in vhost %s ...",
            (vhost, unused) -> inVhost("consumers", vhost),
            columns(
                    "queue_name=queue.name",
                    "channel_pid=channel_details.name",
                    "consumer_tag",
                    "ack_required",
                    "prefetch_count",
                    "active",
                    "activity_status",
                    "arguments"),
            List.of(
                    "queue_name",
                    "channel_pid",
                    "consumer_tag",
                    "ack_required",
                    "prefetch_count",
                    "active",
                    "arguments"),
            true);

    static final Listing VHOSTS = new Listing(
            "Listing vhosts ...",
            (unused, arguments) -> ManagementClient.path("vhosts"),
            columns("name", "tracing", "description", "tags", "default_queue_type", "cluster_state"),
            List.of("name"),
            true);

    static final Listing USERS = new Listing(
            "Listing users ...",
            (unused, arguments) -> ManagementClient.path("users"),
            columns("user=name", "tags"),
            List.of("user", "tags"),
            false);

    static final Listing PERMISSIONS = new Listing(
            "Listing permissions for vhost \"%s\" ...",
            (vhost, unused) -> ManagementClient.path("vhosts", vhost, "permissions"),
            columns("user", "configure", "write", "read"),
            List.of("user", "configure", "write", "read"),
            false);

    static final Listing USER_PERMISSIONS = new Listing(
            "Listing permissions for user \"%s\" ...",
            (unused, arguments) -> ManagementClient.path("users", arguments.get(0), "permissions"),
            columns("vhost", "configure", "write", "read"),
            List.of("vhost", "configure", "write", "read"),
            false);

    static final Listing TOPIC_PERMISSIONS = new Listing(
            "Listing topic permissions for vhost \"%s\" ...",
            (vhost, unused) -> ManagementClient.path("vhosts", vhost, "topic-permissions"),
            columns("user", "exchange", "write", "read"),
            List.of("user", "exchange", "write", "read"),
            false);

    static final Listing USER_TOPIC_PERMISSIONS = new Listing(
            "Listing topic permissions for user \"%s\" ...",
            (unused, arguments) -> ManagementClient.path("users", arguments.get(0), "topic-permissions"),
            columns("vhost", "exchange", "write", "read"),
            List.of("vhost", "exchange", "write", "read"),
            false);

    static final Listing VHOST_LIMITS = new Listing(
            "Listing limits across all vhosts ...",
            (unused, arguments) -> ManagementClient.path("vhost-limits"),
            columns("vhost", "limits=value"),
            List.of("vhost", "limits"),
            false);

    static final Listing USER_LIMITS = new Listing(
            "Listing limits for all users ...",
            (unused, arguments) -> ManagementClient.path("user-limits"),
            columns("user", "limits=value"),
            List.of("user", "limits"),
            false);

    static final Listing GLOBAL_PARAMETERS = new Listing(
            "Listing global runtime parameters ...",
            (unused, arguments) -> ManagementClient.path("global-parameters"),
            columns("name", "value"),
            List.of("name", "value"),
            false);

    static final Listing FEATURE_FLAGS = new Listing(
            "Listing feature flags ...",
            (unused, arguments) -> ManagementClient.path("feature-flags"),
            columns("name", "state", "stability", "provided_by", "desc", "doc_url"),
            List.of("name", "state"),
            true);

    static final Listing POLICIES = policies("Listing policies for vhost \"%s\" ...", "policies");

    static final Listing OPERATOR_POLICIES =
            policies("Listing operator policy overrides for vhost \"%s\" ...", "operator-policies");

    private static Listing policies(String banner, String resource) {
        return new Listing(
                banner,
                (vhost, unused) -> inVhost(resource, vhost),
                columns("vhost", "name", "pattern", "apply-to", "definition", "priority"),
                List.of("vhost", "name", "pattern", "apply-to", "definition", "priority"),
                false);
    }

    static final Listing SHOVELS = shovels(columns(
            "name",
            "vhost",
            "type",
            "state",
            "node",
            "source=src_uri",
            "source_protocol=src_protocol",
            "source_queue=src_queue",
            "source_exchange=src_exchange",
            "source_exchange_key=src_exchange_key",
            "destination=dest_uri",
            "destination_protocol=dest_protocol",
            "destination_queue=dest_queue",
            "destination_exchange=dest_exchange",
            "destination_exchange_key=dest_exchange_key",
            "forwarded",
            "pending",
            "remaining",
            "remaining_unacked",
            "last_changed=timestamp",
            "termination_reason=reason"));

    private static Listing shovels(Map<String, String> columns) {
        return new Listing(
                "Shovel status in vhost %s ...",
                (vhost, unused) -> inVhost("shovels", vhost), columns, List.copyOf(columns.keySet()), false);
    }
}
