package io.jumpmq.management;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.undertow.server.HttpServerExchange;
import io.undertow.util.AttachmentKey;
import io.undertow.util.HttpString;
import io.undertow.util.Methods;
import java.util.Locale;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The audit log {@code jumpmq.audit}. It has one line, with the outcome, for each authenticated request that could
 * change something. Refused requests are logged too. Of a request's body, only the values that are known not to be
 * secret are logged.
 */
final class Audit {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.audit");
    private static final AttachmentKey<Audit> KEY = AttachmentKey.create(Audit.class);
    private static final HttpString REASON = new HttpString("X-Reason");

    /** The HTTP methods that change nothing. */
    private static final Set<HttpString> QUESTIONS = Set.of(Methods.GET, Methods.HEAD, Methods.OPTIONS);

    /** The largest body, in bytes, whose fields are logged. For a larger body, only the size is logged. */
    private static final int MAX_READ = 16 << 10;

    private static final int MAX_TOLD = 200;

    /**
     * The fields whose values are logged. The field {@code value} is logged too if it is a number. All other fields are
     * logged by name only.
     */
    private static final Set<String> TOLD = Set.of(
            "ackmode",
            "action",
            "apply-to",
            "arguments",
            "auto_delete",
            "before",
            "configure",
            "confirm",
            "count",
            "default_queue_type",
            "definition",
            "description",
            "drop",
            "dry_run",
            "durable",
            "duration_milliseconds",
            "exchange",
            "from",
            "hex",
            "if_epoch",
            "if_sequence",
            "internal",
            "key",
            "keys",
            "overrides",
            "pattern",
            "pin",
            "pins",
            "priority",
            "queues",
            "read",
            "routing_key",
            "tags",
            "tenant",
            "type",
            "weights",
            "write");

    private static final String VALUE = "value";

    private final HttpServerExchange exchange;
    private final String user;
    private String body = "";
    private boolean isAllTold = true;

    private Audit(HttpServerExchange exchange, String user) {
        this.exchange = exchange;
        this.user = user;
    }

    /** Starts the audit entry for a user's request, unless its method changes nothing. */
    static void begin(HttpServerExchange exchange, String user) {
        if (!QUESTIONS.contains(exchange.getRequestMethod())) {
            exchange.putAttachment(KEY, new Audit(exchange, user));
        }
    }

    /** Drops the entry of a request that changes nothing despite its HTTP method, such as a query sent by POST. */
    static void forget(HttpServerExchange exchange) {
        exchange.removeAttachment(KEY);
    }

    /** Adds the request's body to its entry. */
    static void received(HttpServerExchange exchange, byte[] body) {
        Audit audit = exchange.getAttachment(KEY);
        if (audit != null && body.length > 0) {
            audit.body = audit.told(body);
        }
    }

    /**
     * Logs the request with its response status, at most once.
     *
     * @param reason why the request was refused; empty if it succeeded
     */
    static void answered(HttpServerExchange exchange, int status, String reason) {
        Audit audit = exchange.removeAttachment(KEY);
        if (audit != null) {
            audit.log(status, reason);
        }
    }

    private void log(int status, String reason) {
        String why = exchange.getRequestHeaders().getFirst(REASON);
        LOG.info(
                "user '{}' at {}: {} {}{}{} -> {}{}",
                user,
                exchange.getSourceAddress().getAddress().getHostAddress(),
                exchange.getRequestMethod(),
                exchange.getRequestURI(),
                body,
                why == null ? "" : " because '" + cut(why) + "'",
                status,
                // The reason may quote the body, so it is left out if the body had values that are not logged.
                reason.isEmpty() || !isAllTold ? "" : " " + reason);
    }

    private String told(byte[] bytes) {
        if (bytes.length > MAX_READ) {
            isAllTold = false;
            return String.format(Locale.ROOT, " (%,d bytes)", bytes.length);
        }
        JsonNode document;
        try {
            document = Json.read(bytes).node();
        } catch (HttpError e) {
            isAllTold = false;
            return " (invalid JSON)";
        }
        StringBuilder text = new StringBuilder();
        document.properties().forEach(field -> text.append(' ').append(told(field.getKey(), field.getValue())));
        return text.toString();
    }

    private String told(String name, JsonNode value) {
        if (TOLD.contains(name) || (name.equals(VALUE) && value.isNumber())) {
            return name + "=" + cut(value.toString());
        }
        isAllTold = false;
        return cut(name) + "=…" + (value.isContainerNode() ? " (" + value.size() + ")" : "");
    }

    private static String cut(String text) {
        return text.length() <= MAX_TOLD ? text : text.substring(0, MAX_TOLD) + "…";
    }
}
