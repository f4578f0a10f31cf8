package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.http.ManagementClient;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;

/** A node's answer to {@code /api/overview}. */
record Overview(JsonNode document) {
    static Overview of(VerbCommand ctl) {
        return new Overview(ctl.client().get(ManagementClient.path("overview")));
    }

    String node() {
        return document.path("node").asText();
    }

    /** Fetches the answering node's document from {@code /api/nodes}. */
    JsonNode details(CtlCommand ctl) {
        return ctl.client().get(ManagementClient.path("nodes", node()));
    }

    /** This node's listeners. */
    List<JsonNode> listeners() {
        return StreamSupport.stream(document.path("listeners").spliterator(), false)
                .filter(listener -> listener.path("node").asText().equals(node()))
                .toList();
    }

    /** A line for each listener of the cluster, prefixed with its node's name. */
    String listenerLinesOfAll() {
        StringBuilder text = new StringBuilder();
        for (JsonNode listener : document.path("listeners")) {
            text.append("Node: ")
                    .append(listener.path("node").asText())
                    .append(", ")
                    .append(line(listener, "interface: "));
        }
        return text.toString();
    }

    /** A line for each listener of this node. */
    String listenerLines() {
        return listeners().stream()
                .map(listener -> line(listener, "Interface: "))
                .collect(Collectors.joining());
    }

    private static String line(JsonNode listener, String begin) {
        String protocol = listener.path("protocol").asText();
        return begin + listener.path("ip_address").asText() + ", port: "
                + listener.path("port").asInt() + ", protocol: " + protocol + ", purpose: " + purpose(protocol) + "\n";
    }

    private static String purpose(String protocol) {
        return switch (protocol) {
            case "amqp" -> "AMQP 0-9-1 and AMQP 1.0";
            case "amqp/ssl" -> "AMQP 0-9-1 and AMQP 1.0 over TLS";
            case "http" -> "HTTP API";
            case "https" -> "HTTP API over TLS (HTTPS)";
            case "https/prometheus" -> "Prometheus exporter API over TLS (HTTPS)";
            default -> "Prometheus exporter API over HTTP";
        };
    }

    /** A line for each alarm in a node's {@link #details}. */
    static String alarms(JsonNode details) {
        List<String> alarms = new ArrayList<>();
        if (details.path("mem_alarm").asBoolean()) {
            alarms.add("Memory alarm on node " + details.path("name").asText());
        }
        if (details.path("disk_free_alarm").asBoolean()) {
            alarms.add("Free disk space alarm on node " + details.path("name").asText());
        }
        return String.join("\n", alarms);
    }
}
