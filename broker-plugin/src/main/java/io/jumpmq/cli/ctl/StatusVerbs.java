package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.config.Options;
import java.util.List;
import java.util.Map;

/** The verbs that report a node's status. */
final class StatusVerbs {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private StatusVerbs() {}

    static void addTo(Map<String, Verb> all) {
        all.put("ping", new Verb("ping", 0, 0, StatusVerbs::ping));
        all.put("status", new Verb("status [--unit <unit>]", 0, 0, StatusVerbs::status));
        all.put("await_startup", new Verb("await_startup", 0, 0, StatusVerbs::awaitStartup));
        all.put("listeners", new Verb("listeners", 0, 0, StatusVerbs::listeners));
        all.put("memory_breakdown", new Verb("memory_breakdown [--unit <unit>]", 0, 0, StatusVerbs::memory));
        all.put("server_version", new Verb("server_version", 0, 0, StatusVerbs::serverVersion));
        all.put("version", new Verb("version", 0, 0, StatusVerbs::version));
    }

    private static void ping(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Will ping " + ctl.client().target() + " ...");
        ctl.client().get(ManagementClient.path("whoami"));
        ctl.say("Ping succeeded");
    }

    private static void status(CtlCommand ctl, List<String> arguments) {
        SizeUnit unit = SizeUnit.of(ctl);
        Overview overview = Overview.of(ctl);
        JsonNode node = overview.details(ctl);
        if (ctl.asJson()) {
            ctl.console().print(statusDocument(overview, node) + "\n");
            return;
        }
        ctl.banner("Status of node " + overview.node() + " ...");
        ctl.console()
                .print(ctl.line(
                        "Runtime%n%nOS PID: %s%nUptime (seconds): %d%nProduct: %s %s%nRabbitMQ version: %s (the one it is"
                                + " compatible with)%nNode name: %s%n%nData directory%n%nNode data directory: %s%n%nAlarms%n%n%s%n%n"
                                + "Memory%n%nTotal memory used: %s%nMemory high watermark: %s%n%nFile Descriptors%n%nTotal: %d, limit:"
                                + " %d%n%nFree Disk Space%n%nLow free disk space watermark: %s%nFree disk space: %s%n%nTotals%n%n"
                                + "Connection count: %d%nQueue count: %d%nVirtual host count: %d%n%nListeners%n%n%s",
                        node.path("os_pid").asText(),
                        node.path("uptime").asLong() / 1000,
                        overview.document().path("product_name").asText(),
                        overview.document().path("product_version").asText(),
                        overview.document().path("rabbitmq_version").asText(),
                        overview.node(),
                        node.path("db_dir").asText(),
                        Overview.alarms(node).isEmpty() ? "(none)" : Overview.alarms(node),
                        unit.format(node.path("mem_used")),
                        unit.format(node.path("mem_limit")),
                        node.path("fd_used").asLong(),
                        node.path("fd_total").asLong(),
                        unit.format(node.path("disk_free_limit")),
                        unit.format(node.path("disk_free")),
                        overview.document()
                                .path("object_totals")
                                .path("connections")
                                .asLong(),
                        overview.document().path("object_totals").path("queues").asLong(),
                        ctl.client().get(ManagementClient.path("vhosts")).size(),
                        overview.listenerLines()));
    }

    /** The node's fields from the HTTP API, plus the fields that scripts read from rabbitmqctl. */
    private static JsonNode statusDocument(Overview overview, JsonNode node) {
        ObjectNode status = node.deepCopy();
        for (String field : List.of("product_name", "product_version", "rabbitmq_version")) {
            status.set(field, overview.document().get(field));
        }
        status.put("pid", node.path("os_pid").asLong());
        status.set("is_under_maintenance", node.get("being_drained"));
        status.set("data_directory", node.get("db_dir"));
        status.set("active_plugins", node.get("enabled_plugins"));
        status.set("vm_memory_high_watermark_limit", node.get("mem_limit"));
        status.set("listeners", MAPPER.valueToTree(overview.listeners()));
        return status;
    }

    private static void awaitStartup(CtlCommand ctl, List<String> arguments) throws InterruptedException {
        ctl.await(() -> Overview.of(ctl));
    }

    private static void listeners(CtlCommand ctl, List<String> arguments) {
        Overview overview = Overview.of(ctl);
        ctl.banner("Asking node " + overview.node() + " to report its protocol listeners ...");
        ctl.print(
                MAPPER.createObjectNode().set("listeners", MAPPER.valueToTree(overview.listeners())),
                overview.listenerLines());
    }

    private static void memory(CtlCommand ctl, List<String> arguments) {
        SizeUnit unit = SizeUnit.of(ctl);
        Overview overview = Overview.of(ctl);
        JsonNode memory = ctl.client()
                .get(ManagementClient.path("nodes", overview.node(), "memory"))
                .path("memory");
        ctl.banner("Reporting memory breakdown on node " + overview.node() + "...");
        JsonNode resident = memory.path("total").path("rss");
        StringBuilder text = new StringBuilder();
        for (String part : List.of("messages", "heap_used")) {
            JsonNode bytes = memory.path(part);
            text.append(ctl.line(
                    "%s: %s (%.2f%%)%n", part, unit.format(bytes), 100 * bytes.asDouble() / resident.asDouble()));
        }
        text.append(ctl.line("rss: %s%n", unit.format(resident)));
        ctl.print(memory, text.toString());
    }

    private static void serverVersion(CtlCommand ctl, List<String> arguments) {
        Overview overview = Overview.of(ctl);
        ctl.banner("Asking node " + overview.node() + " for its RabbitMQ version...");
        printVersion(ctl, overview.document().path("rabbitmq_version").asText());
    }

    /**
     * Prints the RabbitMQ version that the node reports, or the default one if no node answers. Installers call this
     * before they start a node.
     */
    private static void version(CtlCommand ctl, List<String> arguments) {
        String version;
        try {
            version = Overview.of(ctl).document().path("rabbitmq_version").asText();
        } catch (ManagementException e) {
            version = Options.DEFAULT_RABBITMQ_VERSION;
        }
        printVersion(ctl, version);
    }

    private static void printVersion(CtlCommand ctl, String version) {
        ctl.console().print(version + "\n");
        ctl.note("This is JumpMQ, which reports that RabbitMQ version to clients and tools. 'jumpmq --version' prints"
                + " its own version.");
    }
}
