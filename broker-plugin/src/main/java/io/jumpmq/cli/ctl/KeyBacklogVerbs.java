package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.http.ManagementException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** {@code jumpmq queues peek --all} and {@code purge}: they follow a key's or a tenant's backlog from one request to the next. */
record KeyBacklogVerbs(QueuesCommand command, String queue) {
    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 10_000;
    private static final int MAX_PER_REQUEST = 1_000;

    /** A table shows this many characters of each payload. */
    private static final int SHOWN_CHARACTERS = 200;

    /** The JSON format keeps whole messages, and stops at this many characters. */
    private static final long MAX_CHARACTERS = 16 << 20;

    private static final List<String> COLUMNS =
            List.of("sequence", "routing_key", "payload_bytes", "payload_encoding", "payload");
    private static final List<String> COUNTS = List.of("purged", "unacknowledged", "unreadable");

    void peek(String key) {
        int limit = Objects.requireNonNullElse(command.limit, DEFAULT_LIMIT);
        if (limit < 1 || limit > MAX_LIMIT) {
            throw CtlException.usage("--limit must be from 1 to " + MAX_LIMIT + ", not " + limit);
        }
        String path = command.keysPath(queue, "messages") + "?" + command.keyQuery(key);
        List<JsonNode> messages = new ArrayList<>();
        long characters = 0;
        long unreadable = 0;
        String range = "";
        JsonNode page;
        do {
            page = command.client().get(path + range + "&count=" + Math.min(MAX_PER_REQUEST, limit - messages.size()));
            for (JsonNode message : page.path("messages")) {
                JsonNode kept = command.asJson() ? message : row(message);
                messages.add(kept);
                characters += kept.toString().length();
            }
            unreadable += page.path("unreadable").asLong();
            range = "&from=" + page.path("next").asText() + "&before="
                    + page.path("before").asText();
        } while (page.hasNonNull("next") && messages.size() < limit && characters < MAX_CHARACTERS);
        show(messages, !page.hasNonNull("next"), unreadable);
    }

    private static JsonNode row(JsonNode message) {
        String payload = message.path("payload").asText();
        return message.<ObjectNode>deepCopy()
                .retain(COLUMNS)
                .put(
                        "payload",
                        payload.codePointCount(0, payload.length()) > SHOWN_CHARACTERS
                                ? payload.substring(0, payload.offsetByCodePoints(0, SHOWN_CHARACTERS)) + "…"
                                : payload);
    }

    private void show(List<JsonNode> messages, boolean isAtEnd, long unreadable) {
        if (command.asJson()) {
            ObjectNode document = KeyVerbs.ok().put("complete", isAtEnd && unreadable == 0);
            document.putArray("messages").addAll(messages);
            command.print(document, "");
        } else {
            command.banner(command.line(
                    isAtEnd ? "Messages of the key: %,d" : "The key's oldest %,d messages:", messages.size()));
            command.print(Rows.of(COLUMNS, messages));
        }
        if (!isAtEnd) {
            command.console()
                    .complain("the key may have more messages; raise --limit, or count them with purge --dry-run");
        }
        requireReadable(unreadable);
    }

    /**
     * Counts the messages, asks, and drops them. It leaves those that are published after the count began.
     *
     * @param noun what the {@code selection} names
     */
    void purge(String noun, String path, ObjectNode selection) {
        ObjectNode preview = KeyVerbs.ok().put("dry_run", true);
        JsonNode before = run(path, selection.deepCopy().put("dry_run", true), preview);
        long ready = preview.path("purged").asLong();
        if (command.dryRun || ready == 0) {
            report(preview.put("dry_run", command.dryRun));
        } else {
            command.banner(command.line("Ready messages of the %s: %,d", noun, ready));
            command.confirm(command.line("Drop these %,d messages? They are not dead-lettered.", ready));
            ObjectNode result = KeyVerbs.ok().put("dry_run", false);
            try {
                run(path, selection.set("before", before), result);
            } catch (ManagementException e) {
                command.console()
                        .complain(command.line(
                                "the purge is incomplete after at least %,d messages; run it again to continue",
                                result.path("purged").asLong()));
                throw e;
            }
            report(result);
        }
    }

    /** Sends requests until the backlog is covered, adds up their counts, and returns the end of the range. */
    private JsonNode run(String path, ObjectNode body, ObjectNode totals) {
        try {
            do {
                JsonNode batch = command.client().post(path, body);
                COUNTS.forEach(name -> totals.put(
                        name, totals.path(name).asLong() + batch.path(name).asLong()));
                body.set("from", batch.get("next"));
                body.set("before", batch.get("before"));
                command.console()
                        .showProgress(command.line(
                                "%,d messages", totals.path("purged").asLong()));
            } while (body.hasNonNull("from"));
        } finally {
            command.console().showProgress("");
        }
        return body.path("before");
    }

    private void report(ObjectNode totals) {
        long held = totals.path("unacknowledged").asLong();
        command.print(
                totals,
                command.line(
                                "%s: %,d\n",
                                command.dryRun ? "Messages to purge" : "Messages purged",
                                totals.path("purged").asLong())
                        + (held == 0
                                ? ""
                                : command.line("Messages that stay, because consumers hold them: %,d\n", held)));
        requireReadable(totals.path("unreadable").asLong());
    }

    private void requireReadable(long unreadable) {
        if (unreadable > 0) {
            throw new CtlException(
                    CtlException.UNAVAILABLE,
                    command.line(
                            "Error:\n%,d damaged messages were left out, and may be among them; see the node's log",
                            unreadable));
        }
    }
}
