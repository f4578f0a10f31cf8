package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.http.ManagementException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** {@code jumpmq queues retry}, {@code resume} and {@code skip} with {@code --stuck-keys}: a preview, then the change. */
final class StuckKeysVerbs {
    /** The most keys that the preview of a retry or a resume shows. The change applies to all. */
    private static final int MAX_SHOWN = 20;

    /** The most keys that one skip shows and changes. */
    private static final int MAX_SKIPPED = 10_000;

    private static final int SKIPPED_PER_REQUEST = 100;
    private static final String NO_TARGET = "no_dead_letter_target";
    private static final List<String> SKIPPED = List.of("dead_lettered", "dead_letter_unconfirmed", "dropped");

    /** What the broker's results for a skip mean. */
    private static final Map<String, String> RESULTS = Map.of(
            "dead_lettered",
            "dead-lettered",
            "dropped",
            "dropped, because no queue would receive the dead letter",
            "dead_letter_dropped",
            "dropped, because no queue took the dead letter",
            "dead_letter_unconfirmed",
            "skipped, but the dead letter is not confirmed: the queue keeps it until its target takes it",
            "relayed",
            "not skipped, because the message belongs to a retiring queue; skip it there",
            NO_TARGET,
            "not skipped, because no queue would receive the dead letter; use --yes to drop them",
            "other_position",
            "not skipped, because the key has another first message now",
            "no_message",
            "not skipped, because the message has left the queue",
            "unknown",
            "possibly skipped: the queue's leader has changed");

    private final QueuesCommand command;
    private final String queue;
    private final Map<String, Integer> results = new TreeMap<>();
    private int waitingDeadLetters;

    StuckKeysVerbs(QueuesCommand command, String queue) {
        this.command = command;
        this.queue = queue;
    }

    void retry() {
        actOnAll("retry", "Retry these keys now?", "Keys retried");
    }

    void resume() {
        actOnAll("resume", "Resume these keys?", "Keys resumed");
    }

    private void actOnAll(String verb, String question, String result) {
        String path = command.keysPath(queue, "stuck/" + verb);
        JsonNode listed = command.client().get(path);
        List<JsonNode> keys = listed.path("keys").valueStream().limit(MAX_SHOWN).toList();
        if (previewAndConfirm(verb, keys, listed.path("total").asInt(), question)) {
            int total = command.client()
                    .post(path, JsonNodeFactory.instance.objectNode())
                    .path("total")
                    .asInt();
            command.print(KeyVerbs.ok().put("total", total), command.line("%s: %,d\n", result, total));
        }
    }

    /**
     * Shows the keys, and returns whether to proceed. The JSON format has one document, so it shows the keys only if the
     * command may end here.
     */
    private boolean previewAndConfirm(String verb, List<JsonNode> keys, int total, String question) {
        boolean proceeds = total > 0 && !command.dryRun;
        if (!command.asJson()) {
            command.banner(command.line("Keys to %s: %,d", verb, total)
                    + (total > keys.size() ? command.line("; these %,d are the oldest", keys.size()) : ""));
            command.print(KeyVerbs.table(keys));
        } else if (!proceeds || !command.yes) {
            ObjectNode preview = JsonNodeFactory.instance.objectNode().put("total", total);
            preview.putArray("keys").addAll(keys);
            command.print(preview, "");
        }
        if (proceeds) {
            command.confirm(question);
        }
        return proceeds;
    }

    /** Skips the messages that the preview shows, and no others: each request names them by their sequences. */
    void skip() {
        String path = command.keysPath(queue, "stuck/skip");
        Map<String, JsonNode> bySequence = new LinkedHashMap<>();
        int offset = 0;
        int total;
        do {
            JsonNode page = command.client().get(path + "?offset=" + offset);
            page.path("keys").forEach(key -> bySequence.put(key.path("sequence").asText(), key));
            total = page.path("total").asInt();
            offset += page.path("keys").size();
        } while (offset < Math.min(total, MAX_SKIPPED));
        List<JsonNode> keys = List.copyOf(bySequence.values());
        String question = command.line("Skip the first message of each of these %,d keys?", keys.size());
        if (!previewAndConfirm("skip", keys, Math.max(total, keys.size()), question)) {
            return;
        }
        try {
            List<JsonNode> undeliverable = send(path, keys, command.yes);
            if (!undeliverable.isEmpty() && confirmsDrop(undeliverable.size())) {
                results.remove(NO_TARGET);
                send(path, undeliverable, true);
            }
        } catch (ManagementException e) {
            report();
            command.console().complain("the skip is incomplete; run it again for a new preview");
            throw e;
        }
        report();
        if (results.containsKey(KeyVerbs.DEAD_LETTER_DROPPED)) {
            throw new CtlException(
                    CtlException.UNAVAILABLE,
                    "Error:\nnot all dead letters are safe; check the dead-letter exchange and its queues");
        } else if (total > keys.size() || !SKIPPED.containsAll(results.keySet())) {
            throw new CtlException(
                    CtlException.UNAVAILABLE, "Error:\nnot all keys were skipped; run it again for a new preview");
        }
    }

    /** Skips the keys' messages, and returns the keys that were left for want of a dead-letter target. */
    private List<JsonNode> send(String path, List<JsonNode> keys, boolean drop) {
        List<JsonNode> undeliverable = new ArrayList<>();
        for (int done = 0; done < keys.size(); ) {
            ObjectNode body = JsonNodeFactory.instance.objectNode().put("drop", drop);
            ArrayNode named = body.putArray("keys");
            keys.subList(done, Math.min(keys.size(), done + SKIPPED_PER_REQUEST))
                    .forEach(key -> named.add(key.<ObjectNode>deepCopy().retain("hex", "sequence")));
            JsonNode answer = command.client().post(path, body);
            waitingDeadLetters = answer.path(KeyVerbs.DEAD_LETTERS_WAITING).asInt();
            for (JsonNode result : answer.path("results")) {
                results.merge(result.asText(), 1, Integer::sum);
                if (result.asText().equals(NO_TARGET)) {
                    undeliverable.add(keys.get(done));
                }
                done++;
            }
        }
        return undeliverable;
    }

    private boolean confirmsDrop(int messages) {
        Console console = command.console();
        return console.interactive()
                && console.confirms(
                        command.line("No queue would receive %,d of the dead letters. Drop those messages?", messages));
    }

    private void report() {
        ObjectNode document = JsonNodeFactory.instance.objectNode();
        StringBuilder text = new StringBuilder();
        results.forEach((result, count) -> {
            document.put(result, count);
            boolean mayWait = waitingDeadLetters > 0 && result.equals("dead_lettered");
            String meaning = mayWait ? "skipped" : RESULTS.getOrDefault(result, "not skipped: " + result);
            text.append(command.line("%,d %s\n", count, meaning));
        });
        if (waitingDeadLetters > 0) {
            document.put(KeyVerbs.DEAD_LETTERS_WAITING, waitingDeadLetters);
            text.append(KeyVerbs.waitingDeadLetters(waitingDeadLetters));
        }
        command.print(document, text.toString());
    }
}
