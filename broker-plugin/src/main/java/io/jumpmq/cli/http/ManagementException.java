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

    private static final int NOT_FOUND = 404;
    private static final int MISDIRECTED = 421;
    private static final String PLAINLY = "Not Found";

    private final int status;
    private final transient JsonNode document;

    /**
     * Creates the exception.
     *
     * @param status the HTTP status, or {@link #NO_ANSWER}
     * @param document the response body; a missing node if it was empty or not JSON
     */
    public ManagementException(int status, String message, JsonNode document) {
        super(message);
        this.status = status;
        this.document = document;
    }

    /** An error for a request that no broker answered. */
    static ManagementException withoutAnswer(String message) {
        return new ManagementException(NO_ANSWER, message, MissingNode.getInstance());
    }

    /** An error for a server that has no API at this path, so that its 404 says nothing about the requested object. */
    static ManagementException misdirected(String message) {
        return new ManagementException(MISDIRECTED, message, MissingNode.getInstance());
    }

    public int status() {
        return status;
    }

    /** Whether the answer is a plain "not found", without a more specific error. */
    public boolean isNotFound() {
        return status == NOT_FOUND && document.path("reason").asText(PLAINLY).equals(PLAINLY);
    }

    /** The response body; a missing node if it was empty or not JSON. */
    public JsonNode document() {
        return document;
    }
}
