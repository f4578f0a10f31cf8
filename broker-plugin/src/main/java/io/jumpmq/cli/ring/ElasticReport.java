package io.jumpmq.cli.ring;

import static io.jumpmq.cli.ring.Column.NONE;
import static io.jumpmq.cli.ring.Column.name;
import static io.jumpmq.cli.ring.Column.number;
import static io.jumpmq.cli.ring.Column.share;
import static io.jumpmq.cli.ring.Column.table;
import static io.jumpmq.cli.ring.RingReport.printable;
import static io.jumpmq.text.Amounts.percent;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.text.Amounts;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Formats the broker's documents about an elastic queue as text. Member ids are never shortened, because other commands
 * take them as arguments.
 */
final class ElasticReport {
    private ElasticReport() {}

    static String members(JsonNode queue) {
        StringBuilder text = new StringBuilder(String.format(
                Locale.ROOT,
                "%s: %,d buckets, hashes the %s, balance: %s\n",
                printable(queue.path("queue").asText()),
                queue.path("bucket_count").asInt(),
                printable(queue.path("hash_on").asText()),
                queue.path("balance").asText()));
        JsonNode verdict = queue.path("verdict");
        String kind = verdict.path("kind").asText();
        String sentences =
                verdict.path("summary").asText() + " " + verdict.path("advice").asText();
        text.append(printable(sentences.strip()) + "\n");
        if (queue.has("key_change")) {
            text.append(printable(queue.path("key_change").path("summary").asText()) + "\n");
        }
        if (queue.path("skewed").asBoolean() && !kind.equals("no_key")) {
            text.append("WARNING: nearly all messages fall into one bucket, so one consumer gets them all."
                    + " Check that publishers set the key.\n");
        }
        queue.path("warnings").forEach(warning -> text.append("WARNING: " + printable(warning.asText()) + "\n"));
        for (JsonNode ring : queue.path("waits_for_rings")) {
            text.append("Moved keys wait for a change of the ring " + printable(ring.asText())
                    + "; 'jumpmq ring show' lists the waits.\n");
        }
        text.append(queue.path("members").isEmpty() ? "\nNo members.\n" : "\n" + memberTable(queue));
        text.append(hotKeys(queue.path("hot_keys")));
        if (!queue.path("weights").isEmpty()) {
            text.append(queue.path("weights")
                    .propertyStream()
                    .map(weight -> printable(weight.getKey()) + "=" + weight.getValue())
                    .collect(Collectors.joining(" ", "\nOperator weights: ", "\n")));
        }
        if (!queue.path("hand_overs").isEmpty()) {
            text.append("\nBuckets that wait for a hand-over: "
                            + Amounts.count(queue.path("buckets_waiting").asLong()) + "\n")
                    .append(table(
                            queue.path("hand_overs"),
                            number("bucket", "bucket"),
                            name("holder", "holder"),
                            name("owner", "owner"),
                            time("waited", "waited_milliseconds")));
        }
        if (!queue.path("longest_lines").isEmpty()) {
            text.append("\nLongest lines\n")
                    .append(table(
                            queue.path("longest_lines"),
                            number("bucket", "bucket"),
                            name("owner", "owner"),
                            number("ready", "messages_ready")));
        }
        if (queue.path("messages_without_key").asLong() > 0) {
            text.append("\nMessages without a key: "
                    + Amounts.count(queue.path("messages_without_key").asLong()) + "\n");
        }
        return text.toString();
    }

    /** Names the connection of the member that the verdict is about, if its consumer tag identifies one. */
    static String connection(JsonNode queue, Function<String, List<String>> connectionsOfTag) {
        JsonNode id = queue.path("verdict").path("member");
        return queue.path("members")
                .valueStream()
                .filter(member -> member.path("id").equals(id))
                .map(member -> connectionsOfTag.apply(
                        member.path("consumer_tags").path(0).asText()))
                .filter(names -> names.size() == 1)
                .map(names ->
                        "\nConnection of member '" + printable(id.asText()) + "': " + printable(names.get(0)) + "\n")
                .collect(Collectors.joining());
    }

    static String stuckKeys(int count) {
        return count == 0
                ? ""
                : String.format(Locale.ROOT, "\nStuck keys: %,d; 'jumpmq queues stuck QUEUE' lists them.\n", count);
    }

    private static boolean isFree(JsonNode document) {
        return document.path("balance").asText().equals("free");
    }

    private static String hotKeys(JsonNode keys) {
        if (keys.isEmpty()) {
            return "";
        }
        return "\nHot keys\n"
                + table(
                        keys,
                        name("key", "key"),
                        share("messages", "share"),
                        number("bucket", "bucket"),
                        name("owner", "owner"))
                + keys.valueStream()
                        .filter(key -> key.path("exceeds_share").asBoolean())
                        .map(key -> "The key '" + printable(key.path("key").asText())
                                + "' alone exceeds a member's share.\n")
                        .collect(Collectors.joining());
    }

    private static String memberTable(JsonNode queue) {
        JsonNode members = queue.path("members");
        String bar = isFree(queue) ? "load" : "share";
        boolean isConnected = members.valueStream().anyMatch(member -> member.hasNonNull("peer_address"));
        return table(
                members,
                name("member", "id"),
                new Column<>("state", false, ElasticReport::state),
                number("weight", "weight"),
                number("ready", "messages_ready"),
                number("unsettled", "messages_unacknowledged"),
                time("oldest", "oldest_milliseconds"),
                share("load", "load"),
                share("target", "target_load"),
                isFree(queue) ? new Column<>("share", true, member -> NONE) : share("share", "share"),
                bars(members, bar),
                new Column<>(isConnected ? "connection" : "", false, ElasticReport::client));
    }

    /** The name that a member's client has given its connection, and its address. */
    private static String client(JsonNode member) {
        String address = member.path("peer_address").asText("");
        return member.hasNonNull("client_name")
                ? printable(member.path("client_name").asText()) + " (" + address + ")"
                : address;
    }

    private static String state(JsonNode member) {
        int standbys = member.path("consumer_tags").size() - 1;
        return member.path("state").asText() + (standbys > 0 ? " (+" + standbys + " standby)" : "");
    }

    static String location(String key, JsonNode found) {
        return String.join(
                        "\t",
                        printable(key),
                        found.path("bucket").asText(),
                        printable(found.path("owner").asText("")),
                        printable(found.path("holder").asText("")),
                        found.path("messages_ready").asText())
                + "\n";
    }

    static String preview(JsonNode change) {
        if (isFree(change)) {
            return "No keys move: the queue's balance is free, so buckets have no owners and weights have no effect.\n";
        }
        JsonNode members = change.path("members");
        String table = table(
                members,
                name("member", "id"),
                new Column<>("weight", true, one -> one.path("weight_before") + " → " + one.path("weight_after")),
                new Column<>(
                        "share",
                        true,
                        one -> percent(one.path("share_before").asDouble()) + " → "
                                + percent(one.path("share_after").asDouble())),
                bars(members, "share_after"));
        StringBuilder text = new StringBuilder(members.isEmpty() ? "" : table + "\n");
        text.append(percent(change.path("moved").asDouble()) + " of all keys move, with "
                + Amounts.count(change.path("messages_moved").asLong()) + " ready messages"
                + MovedTraffic.of(change).textAfter(" and"));
        for (JsonNode id : change.path("unknown_members")) {
            text.append("'" + printable(id.asText()) + "' is not a member now; its weight applies when it joins.\n");
        }
        return text.toString();
    }

    private static Column<JsonNode> time(String title, String field) {
        return new Column<>(
                title,
                true,
                row -> row.path(field).isNumber()
                        ? Amounts.seconds(row.path(field).asLong())
                        : NONE);
    }

    private static Column<JsonNode> bars(JsonNode rows, String field) {
        double max = rows.valueStream()
                .mapToDouble(row -> row.path(field).asDouble())
                .max()
                .orElse(0);
        return new Column<>(
                "", false, row -> max == 0 ? "" : RingReport.bar(row.path(field).asDouble() / max));
    }
}
