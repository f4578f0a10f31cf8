package io.jumpmq.cli.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.common.InertWriter;
import io.jumpmq.cli.ctl.QueuesCommand.Entry;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/** {@code jumpmq queues tenants} and {@code set-tenant}, and {@code pause} and {@code resume} for a tenant. */
record TenantVerbs(QueuesCommand command, String queue) {
    static final List<Entry> ALL = List.of(
            new Entry(
                    "tenants <queue> [--tenant <tenant>] [--limit <n>]",
                    (command, arguments) -> new TenantVerbs(command, arguments.get(0)).list(),
                    "Lists the tenants that have the largest backlogs, are paused, or have overrides from 'set-tenant'."),
            new Entry(
                    "set-tenant <queue> <tenant> [--weight <weight>] [--rate <rate>] [--max-unacked <n>] [--max-length <n>]",
                    (command, arguments) -> new TenantVerbs(command, arguments.get(0)).set(arguments.get(1)),
                    "Overrides one tenant's weight and limits. The value 'unlimited' lifts a limit, and 'default' removes the override."));

    private static final List<String> COLUMNS = List.of(
            "tenant",
            "messages_ready",
            "messages_unacknowledged",
            "oldest",
            "deliveries_per_second",
            "held_by",
            "overrides",
            "failures_per_second");
    private static final String NO_NAME = "\"\"";

    private void list() {
        if (command.tenant != null && command.limit != null) {
            throw CtlException.usage("give --tenant or --limit, not both");
        }
        JsonNode listed = command.tenant != null
                ? fetch(command.tenant)
                : command.client().get(path() + (command.limit == null ? "" : "?count=" + command.limit));
        if (command.asJson()) {
            command.print(listed, "");
            return;
        }
        command.banner(command.line(
                "Tenants with messages: %,d; held back: %,d. Defaults: %s",
                listed.path("total").asInt(), listed.path("held_back").asInt(), rules(listed.path("defaults"))));
        command.print(Rows.of(
                COLUMNS,
                listed.path("tenants").valueStream().map(TenantVerbs::row).toList()));
    }

    private JsonNode fetch(String tenant) {
        return command.client().get(path() + "?tenant=" + ManagementClient.encoded(command.tenantName(tenant)));
    }

    private static JsonNode row(JsonNode tenant) {
        boolean backsOff = tenant.path("held_by").asText().equals("back_off")
                && tenant.path("back_off_milliseconds").asLong() > 0;
        JsonNode left = tenant.path(backsOff ? "back_off_milliseconds" : "resumes_in_milliseconds");
        return tenant.<ObjectNode>deepCopy()
                .put("tenant", shown(tenant.path("tenant").asText()))
                .put("oldest", KeyVerbs.seconds(tenant.path("oldest_milliseconds")))
                .put(
                        "held_by",
                        tenant.path("held_by").asText("")
                                + (left.isNumber() ? ", resumes in " + KeyVerbs.seconds(left) : ""))
                .put("overrides", rules(tenant.path("overrides")));
    }

    /** Shows a name in the form that the verbs accept, and so that no two names look alike. */
    private static String shown(String name) {
        boolean isPlain =
                InertWriter.escape(name).equals(name) && !name.matches("(?s)\"\"|--hex .*|\\s.*|.*\\s|.*[\t\n\r].*");
        return name.isEmpty()
                ? NO_NAME
                : isPlain ? name : "--hex " + HexFormat.of().formatHex(name.getBytes(UTF_8));
    }

    private static String rules(JsonNode rules) {
        return rules.propertyStream()
                .map(rule ->
                        rule.getKey().replace('_', '-') + "=" + rule.getValue().asText())
                .collect(Collectors.joining(" "));
    }

    private void set(String tenant) {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        ObjectNode rules = body.putObject("overrides").putObject(command.tenantName(tenant));
        command.tenantRules()
                .forEach((option, value) ->
                        rules.put(option.substring(2).replace('-', '_'), value.equals("default") ? null : value));
        if (rules.isEmpty()) {
            throw CtlException.usage("give at least one of --weight, --rate, --max-unacked and --max-length");
        }
        command.client().put(path() + "/overrides", body);
        command.print(KeyVerbs.ok(), "The tenant's overrides are changed.\n" + idleNote(tenant));
    }

    void pause(String tenant) {
        PauseVerbs pauses = new PauseVerbs(command, queue);
        command.client().post(path() + "/pause", pauses.withDuration(command.tenantField(tenant)));
        command.print(
                KeyVerbs.ok(),
                "The tenant is paused" + pauses.period() + ". Publishing continues.\n" + idleNote(tenant));
    }

    void resume(String tenant) {
        boolean backedOff = rowOf(tenant).path("held_by").asText().equals("back_off");
        boolean wasPaused = command.client()
                .post(path() + "/resume", command.tenantField(tenant))
                .path("was_paused")
                .asBoolean();
        command.print(
                KeyVerbs.ok().put("was_paused", wasPaused),
                wasPaused || backedOff ? "The tenant is resumed.\n" : "The tenant was not paused.\n");
    }

    /** A hint at a mistyped name. */
    private String idleNote(String tenant) {
        JsonNode row = rowOf(tenant);
        long messages = row.path("messages_ready").asLong()
                + row.path("messages_unacknowledged").asLong();
        return row.isObject() && messages == 0 ? "No message has this tenant now.\n" : "";
    }

    /** A tenant's row, for a remark. A change does not depend on it, so it is missing if the queue has no leader. */
    private JsonNode rowOf(String tenant) {
        try {
            return fetch(tenant).path("tenants").path(0);
        } catch (ManagementException e) {
            return MissingNode.getInstance();
        }
    }

    String path() {
        return ManagementClient.path("queues", command.vhost, queue, "tenants");
    }
}
