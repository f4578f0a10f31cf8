package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.ctl.QueuesCommand.Entry;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.management.api.queues.DeadLetterWarning;
import io.jumpmq.text.Amounts;
import java.util.ArrayList;
import java.util.List;

/** The verbs of {@code jumpmq queues} for pauses, stuck keys and dead letters. */
final class KeyVerbs {
    static final List<Entry> ALL = List.of(
            new Entry(
                    "stuck [<queue>]",
                    KeyVerbs::stuck,
                    "Lists the keys that make no progress, the oldest first. Without a queue, lists the queues that have such keys."),
            new Entry(
                    "peek <queue> [<position>] [--key <key> [--tenant <tenant>] [--all [--limit <n>]]]",
                    KeyVerbs::peek,
                    "Shows the message at a position without delivering it."
                            + " Position 1, the default, is the oldest message that is not yet acknowledged."
                            + " With --key, shows that key's first message instead. Add --all to list all messages of the key."),
            new Entry(
                    "purge <queue> [<key>] [--tenant <tenant>] [--dry-run]",
                    KeyVerbs::purge,
                    "Drops the ready messages of a key or a tenant, without dead-lettering them. First shows their number, and asks for confirmation."),
            new Entry(
                    "retry <queue> [<key>] [--tenant <tenant>] [--stuck-keys [--dry-run]]",
                    KeyVerbs::retry,
                    "Ends a key's retry delay, so that its message is delivered now. --stuck-keys does this for all retrying keys."),
            new Entry(
                    "pause <queue> [<key>] [--tenant <tenant>] [--all] [--for <duration>]",
                    KeyVerbs::pause,
                    "Stops the deliveries of a key or a tenant in an elastic queue."
                            + " With --all, stops all deliveries of a queue of any type. Publishing continues."),
            new Entry(
                    "resume <queue> [<key>] [--tenant <tenant>] [--all] [--stuck-keys [--dry-run]]",
                    KeyVerbs::resume,
                    "Resumes a paused key or tenant. --all resumes a paused queue, and --stuck-keys resumes all paused keys."
                            + " Resuming a tenant or a queue also ends any back-off that a worker has requested."),
            new Entry(
                    "skip <queue> [<key>] [--tenant <tenant>] [--stuck-keys [--dry-run]] [--position <n>] [--sequence <n>]",
                    KeyVerbs::skip,
                    "Dead-letters the first message of a key, or of each stuck key."
                            + " In a paused queue, --position or --sequence can select any message."
                            + " If no queue would receive the dead letter, the command asks before it drops the message."),
            new Entry(
                    "redrive <queue> [--key <key>] [--dry-run]",
                    (command, arguments) -> new RedriveVerb(command).run(arguments.get(0)),
                    "Returns dead letters to the queues that they came from, in order."));

    static final String DEAD_LETTERS_WAITING = "dead_letters_waiting";

    private static final int SERVER_ERROR = 500;

    /** The API's error for a skip that has taken its message, and lost it. */
    static final String DEAD_LETTER_DROPPED = "dead_letter_dropped";

    private static final List<String> STUCK_COLUMNS =
            List.of("key", "state", "age", "attempts", "next_attempt", "holder", "messages_waiting");

    private KeyVerbs() {}

    private static void purge(QueuesCommand command, List<String> arguments) {
        KeyBacklogVerbs verbs = new KeyBacklogVerbs(command, arguments.get(0));
        if (arguments.size() > 1) {
            verbs.purge("key", command.keysPath(arguments.get(0), "purge"), command.keyField(arguments.get(1)));
        } else if (command.tenant != null) {
            verbs.purge(
                    "tenant",
                    new TenantVerbs(command, arguments.get(0)).path() + "/purge",
                    command.tenantField(command.tenant));
        } else {
            throw CtlException.usage("give a key, or --tenant for all messages of a tenant");
        }
    }

    private static void retry(QueuesCommand command, List<String> arguments) {
        requireKeyOrStuckKeys(command, arguments);
        if (command.stuckKeys) {
            new StuckKeysVerbs(command, arguments.get(0)).retry();
        } else {
            act(command, arguments, "retry", "The key's delay has ended.");
        }
    }

    private static void pause(QueuesCommand command, List<String> arguments) {
        requireOneTarget(command, arguments, "--tenant, a key, or --all for the whole queue");
        PauseVerbs verbs = new PauseVerbs(command, arguments.get(0));
        if (command.all) {
            verbs.pauseQueue();
        } else if (command.tenant != null && arguments.size() == 1) {
            new TenantVerbs(command, arguments.get(0)).pause(command.tenant);
        } else {
            verbs.pauseKey(arguments.get(1));
        }
    }

    private static void resume(QueuesCommand command, List<String> arguments) {
        requireOneTarget(
                command, arguments, "--tenant, a key, --all for a paused queue, or --stuck-keys for all paused keys");
        if (command.all) {
            new PauseVerbs(command, arguments.get(0)).resumeQueue();
        } else if (command.stuckKeys) {
            new StuckKeysVerbs(command, arguments.get(0)).resume();
        } else if (command.tenant != null && arguments.size() == 1) {
            new TenantVerbs(command, arguments.get(0)).resume(command.tenant);
        } else {
            act(command, arguments, "resume", "The key is resumed.");
        }
    }

    private static void requireKeyOrStuckKeys(QueuesCommand command, List<String> arguments) {
        requireOneTarget(command, arguments, "a key or --stuck-keys");
        if (command.tenant != null && arguments.size() == 1) {
            throw CtlException.usage("this verb takes --tenant only with a key");
        }
    }

    /** A key with its tenant is one target. */
    private static void requireOneTarget(QueuesCommand command, List<String> arguments, String choices) {
        boolean isNamed = arguments.size() > 1 || command.tenant != null;
        if ((isNamed ? 1 : 0) + (command.all ? 1 : 0) + (command.stuckKeys ? 1 : 0) != 1) {
            throw CtlException.usage("give exactly one of these: " + choices);
        } else if (command.dryRun && !command.stuckKeys) {
            throw CtlException.usage("this verb takes --dry-run only with --stuck-keys");
        }
    }

    private static void act(QueuesCommand command, List<String> arguments, String verb, String result) {
        command.client().post(command.keysPath(arguments.get(0), verb), command.keyField(arguments.get(1)));
        command.print(ok(), result + "\n");
    }

    private static void stuck(QueuesCommand command, List<String> arguments) {
        if (arguments.isEmpty()) {
            stuckQueues(command);
            return;
        }
        JsonNode stuck = command.client().get(command.keysPath(arguments.get(0), "stuck"));
        if (command.asJson()) {
            command.print(stuck, "");
            return;
        }
        List<JsonNode> rows = stuck.path("keys").valueStream().toList();
        int postponed = stuck.path("postponed").asInt();
        int total = stuck.path("total").asInt();
        command.banner(command.line("Stuck keys: %,d", total)
                + (total > rows.size() ? command.line("; these %,d are the oldest", rows.size()) : "")
                + (postponed > 0 ? command.line(". Keys that consumers have postponed: %,d", postponed) : ""));
        command.print(table(rows));
    }

    /** The table of the stuck keys that the API has listed. */
    static Rows table(List<JsonNode> keys) {
        List<JsonNode> rows = keys.stream().map(KeyVerbs::row).toList();
        List<String> columns = new ArrayList<>(STUCK_COLUMNS);
        for (String optional : List.of("last_outcome", "note", "sequence")) {
            if (rows.stream().anyMatch(row -> row.hasNonNull(optional))) {
                columns.add(optional);
            }
        }
        return Rows.of(columns, rows);
    }

    private static void stuckQueues(QueuesCommand command) {
        List<JsonNode> queues = command.client()
                .get(ManagementClient.path("queues", command.vhost)
                        + "?columns=name,state,stuck_keys,stuck_milliseconds")
                .valueStream()
                .filter(queue -> queue.path("stuck_keys").asInt() > 0
                        || queue.path("state").asText().equals("down"))
                .toList();
        command.banner(command.line("Queues that have stuck keys or are down: %,d", queues.size()));
        command.print(Rows.of(List.of("name", "state", "stuck_keys", "stuck_milliseconds"), queues));
    }

    /** A listed key in the form that the other verbs accept, also if it is binary. */
    static String typed(JsonNode key) {
        return key.path("key").asText("--hex " + key.path("hex").asText());
    }

    private static JsonNode row(JsonNode key) {
        int waiting = key.path("messages_waiting").asInt();
        int atMost = key.path("messages_waiting_at_most").asInt();
        return key.<ObjectNode>deepCopy()
                .put("key", typed(key))
                .put("messages_waiting", waiting + (atMost > waiting ? " to " + atMost : ""))
                .put("age", seconds(key.path("age_milliseconds")))
                .put("next_attempt", seconds(key.path("next_attempt_milliseconds")));
    }

    static String seconds(JsonNode millis) {
        return millis.isNumber() ? Amounts.wholeSeconds(millis.asLong()) : "";
    }

    private static void peek(QueuesCommand command, List<String> arguments) {
        String key = command.key;
        if (key != null && arguments.size() > 1) {
            throw CtlException.usage("give a position or --key, not both");
        } else if (command.tenant != null && key == null) {
            throw CtlException.usage("--tenant needs --key");
        } else if (command.limit != null && !command.all) {
            throw CtlException.usage("--limit needs --all");
        } else if (command.all) {
            if (key == null) {
                throw CtlException.usage("--all lists the messages of one key: add --key");
            }
            new KeyBacklogVerbs(command, arguments.get(0)).peek(key);
            return;
        }
        JsonNode message = key == null ? atPosition(command, arguments) : first(command, arguments, key);
        if (command.asJson()) {
            command.print(ok().set("message", message), "");
        } else {
            command.print(new Rows(
                    List.of("keys", "values"),
                    message.propertyStream()
                            .map(field -> List.of(TextNode.valueOf(field.getKey()), field.getValue()))
                            .toList()));
        }
    }

    private static JsonNode atPosition(QueuesCommand command, List<String> arguments) {
        String position = arguments.size() > 1 ? arguments.get(1) : "1";
        if (!position.matches("0*[1-9]\\d{0,8}")) {
            throw CtlException.usage("the position must be a positive whole number, not '" + position
                    + "'; to see a key's message, use --key");
        }
        command.banner("Peeking at queue " + arguments.get(0) + " at position " + position + " ...");
        return command.client()
                .get(ManagementClient.path("queues", "quorum", command.vhost, arguments.get(0), "peek", position));
    }

    private static JsonNode first(QueuesCommand command, List<String> arguments, String key) {
        return command.client().get(command.keysPath(arguments.get(0), "first") + "?" + command.keyQuery(key));
    }

    private static void skip(QueuesCommand command, List<String> arguments) {
        if (command.sequence != null) {
            skipNamed(command, arguments, command.sequence);
            return;
        } else if (command.position != null) {
            skipAt(command, arguments, command.position);
            return;
        }
        requireKeyOrStuckKeys(command, arguments);
        if (command.stuckKeys) {
            new StuckKeysVerbs(command, arguments.get(0)).skip();
        } else {
            skipKey(command, arguments);
        }
    }

    /**
     * Skips a stuck key's first message. Another message may become the key's first while the operator is asked to
     * confirm, so the request names the one that was first when the command began.
     */
    private static void skipKey(QueuesCommand command, List<String> arguments) {
        JsonNode first = first(command, arguments, arguments.get(1));
        skip(command, arguments, first.path("sequence").asText());
    }

    private static void skipNamed(QueuesCommand command, List<String> arguments, long sequence) {
        if (command.stuckKeys || command.position != null || command.dryRun) {
            throw CtlException.usage("--sequence cannot be combined with --stuck-keys, --dry-run or --position");
        } else if (command.tenant != null && arguments.size() == 1) {
            throw CtlException.usage("this verb takes --tenant only with a key");
        } else if (sequence < 0) {
            throw CtlException.usage(
                    "--sequence must be a message's sequence as stuck or peek shows it, not " + sequence);
        }
        skip(command, arguments, Long.toString(sequence));
    }

    private static void skipAt(QueuesCommand command, List<String> arguments, int position) {
        if (arguments.size() > 1 || command.stuckKeys) {
            throw CtlException.usage("give only one of a key, --stuck-keys and --position");
        }
        JsonNode message = command.client()
                .get(ManagementClient.path(
                        "queues", "quorum", command.vhost, arguments.get(0), "peek", Integer.toString(position)));
        skip(command, arguments, message.path("sequence").asText());
    }

    private static void skip(QueuesCommand command, List<String> arguments, String sequence) {
        ObjectNode body =
                arguments.size() > 1 ? command.keyField(arguments.get(1)) : JsonNodeFactory.instance.objectNode();
        JsonNode result;
        try {
            result = sendSkip(command, arguments.get(0), body.put("if_sequence", sequence));
        } catch (ManagementException e) {
            String error = e.document().path("error").asText();
            if (e.isOutcomeUnknown() || e.status() >= SERVER_ERROR || error.equals(DEAD_LETTER_DROPPED)) {
                throw new CtlException(
                        e.isOutcomeUnknown() ? CtlException.TIMEOUT : CtlException.UNAVAILABLE,
                        "Error:\n" + e.getMessage()
                                + "\nThis command repeats the skip, and takes no other message:\n    "
                                + command.skipCommand(arguments, sequence));
            } else if (command.sequence != null && error.equals("other_position")) {
                // A repeat has one exit code, whether or not the key has further messages.
                throw new CtlException(CtlException.DATA, "Error:\n" + e.getMessage());
            }
            throw e;
        }
        boolean isKept = result.path("dead_lettered").asBoolean();
        int waiting = result.path(DEAD_LETTERS_WAITING).asInt();
        String outcome = waiting > 0 ? "skipped. " + waitingDeadLetters(waiting) : "dead-lettered.\n";
        command.print(
                ok().put("dead_lettered", isKept).put(DEAD_LETTERS_WAITING, waiting),
                "The message was " + (isKept ? outcome : "dropped.\n"));
    }

    private static JsonNode sendSkip(QueuesCommand command, String queue, ObjectNode body) {
        String path = command.keysPath(queue, "skip");
        try {
            return command.client().post(path, body.put("drop", command.yes));
        } catch (ManagementException e) {
            if (!e.document().path("error").asText().equals("no_dead_letter_target")) {
                throw e;
            }
            confirmDrop(command.console());
            return command.client().post(path, body.put("drop", true));
        }
    }

    static String waitingDeadLetters(int count) {
        return DeadLetterWarning.ofWaiting(count).map(text -> text + "\n").orElse("");
    }

    private static void confirmDrop(Console console) {
        if (!console.interactive()
                || !console.confirms(
                        "No queue would receive the dead letter. To keep a copy, first set a dead-letter exchange. Drop the message?")) {
            throw CtlException.usage("nothing was skipped, because no queue would receive the dead letter."
                    + " Set a dead-letter exchange, or use --yes to drop the message");
        }
    }

    static ObjectNode ok() {
        return JsonNodeFactory.instance.objectNode().put("result", "ok");
    }
}
