package io.jumpmq.cli.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;

/** The broker was unreachable or refused a request. The message says what to do next. */
public final class ManagementException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The status of a request that got no answer, or a successful answer that is not JSON. */
    public static final int NO_ANSWER = 0;

    /** The status from a broker that is stopped or temporarily unavailable. */
    public static final int STOPPED = 503;

    /** The status of a change that may or may not have taken effect. */
    static final int OUTCOME_UNKNOWN = 504;

    private static final int NOT_FOUND = 404;
    private static final int MISDIRECTED = 421;
    private static final String PLAINLY = "Not Found";

    private final int status;
    private final transient JsonNode document;
    private final boolean isOutcomeUnknown;

    /**
     * Creates the exception.
     *
     * @param status the HTTP status, or {@link #NO_ANSWER}
     * @param document the response body; a missing node if it was empty or not JSON
     */
    public ManagementException(int status, String message, JsonNode document) {
        this(status, message, document, status == OUTCOME_UNKNOWN);
    }

    private ManagementException(int status, String message, JsonNode document, boolean isOutcomeUnknown) {
        super(message);
        this.isOutcomeUnknown = isOutcomeUnknown;
        this.status = status;
        this.document = document;
    }

    /** An error for a request that no broker answered. */
    static ManagementException withoutAnswer(String message) {
        return withoutAnswer(message, false);
    }

    /** As {@link #withoutAnswer(String)}. {@code mayHaveChanged} says whether the broker may have received a change. */
    static ManagementException withoutAnswer(String message, boolean mayHaveChanged) {
        return new ManagementException(
                NO_ANSWER, mayHaveChanged ? inDoubt(message) : message, MissingNode.getInstance(), mayHaveChanged);
    }

    /** The message for a change whose outcome is unknown for this cause. */
    static String inDoubt(String cause) {
        return "outcome unknown: " + cause + "; check whether the change took effect before you repeat it";
    }

    /** An error for a server that has no API at this path, so that its 404 says nothing about the requested object. */
    static ManagementException misdirected(String message) {
        return new ManagementException(MISDIRECTED, message, MissingNode.getInstance());
    }

    public int status() {
        return status;
    }

    /** Whether the broker is unreachable, stopped or temporarily unavailable, so that a later request may succeed. */
    public boolean isOutage() {
        return status == NO_ANSWER || status == STOPPED;
    }

    /** Whether the request may have changed something. */
    public boolean isOutcomeUnknown() {
        return isOutcomeUnknown;
    }

    /** Whether the answer is a plain "not found", without a more specific error. */
    public boolean isNotFound() {
        return status == NOT_FOUND && document.path("reason").asText(PLAINLY).equals(PLAINLY);
    }

    /** Whether the node has refused the request only because other requests take its memory. */
    boolean isShortOfMemory() {
        return document.path("error").asText().equals("too_much_at_once");
    }

    /** The response body; a missing node if it was empty or not JSON. */
    public JsonNode document() {
        return document;
    }
}
