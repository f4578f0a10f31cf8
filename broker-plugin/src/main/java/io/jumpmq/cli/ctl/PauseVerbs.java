package io.jumpmq.cli.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** {@code jumpmq queues pause}, and {@code resume --all}. */
record PauseVerbs(QueuesCommand command, String queue) {
    private static final Pattern DURATION = Pattern.compile("0*([1-9]\\d{0,8})([smhd])");
    private static final Map<String, TimeUnit> UNITS =
            Map.of("s", TimeUnit.SECONDS, "m", TimeUnit.MINUTES, "h", TimeUnit.HOURS, "d", TimeUnit.DAYS);
    private static final long MAX_MILLIS = TimeUnit.DAYS.toMillis(365);

    void pauseQueue() {
        ObjectNode body = withDuration(JsonNodeFactory.instance.objectNode());
        command.client().put(path() + "/pause", body);
        command.print(KeyVerbs.ok(), "The queue is paused" + period() + ". Publishing continues.\n");
    }

    void pauseKey(String key) {
        ObjectNode body = withDuration(command.keyField(key));
        command.client().post(command.keysPath(queue, "pause"), body);
        command.print(KeyVerbs.ok(), "The key is paused" + period() + ".\n" + idleNote(key));
    }

    /** A hint at a mistyped key. The pause does not depend on it, so any other failure gives none. */
    private String idleNote(String key) {
        try {
            command.client().get(command.keysPath(queue, "first") + "?" + command.keyQuery(key));
            return "";
        } catch (ManagementException e) {
            return e.document().path("error").asText().equals("no_message") ? "No message has this key now.\n" : "";
        }
    }

    /** Resumes the queue, and mentions its paused keys, which the operator may have meant. */
    void resumeQueue() {
        JsonNode before = command.client().get(path() + "?columns=state,back_off_milliseconds");
        long pausedKeys = command.client()
                .get(command.keysPath(queue, "stuck/resume"))
                .path("total")
                .asLong();
        command.client().put(path() + "/resume", JsonNodeFactory.instance.objectNode());
        String result = before.path("state").asText().equals("running") && !before.has("back_off_milliseconds")
                ? "The queue was not paused.\n"
                : "The queue is resumed.\n";
        String keys = pausedKeys == 0
                ? ""
                : command.line("Keys that stay paused: %,d. To resume them, use --stuck-keys.\n", pausedKeys);
        command.print(KeyVerbs.ok().put("paused_keys", pausedKeys), result + keys);
    }

    private String path() {
        return ManagementClient.path("queues", command.vhost, queue);
    }

    String period() {
        return command.duration == null ? "" : " for " + command.duration;
    }

    ObjectNode withDuration(ObjectNode body) {
        String text = command.duration;
        if (text == null) {
            return body;
        }
        Matcher parts = DURATION.matcher(text);
        long millis = parts.matches()
                ? Objects.requireNonNull(UNITS.get(parts.group(2))).toMillis(Long.parseLong(parts.group(1)))
                : Long.MAX_VALUE;
        if (millis > MAX_MILLIS) {
            throw CtlException.usage(
                    "--for must be a whole number with the unit s, m, h or d, from 1s to 365d, not '" + text + "'");
        }
        return body.put("duration_milliseconds", millis);
    }
}
