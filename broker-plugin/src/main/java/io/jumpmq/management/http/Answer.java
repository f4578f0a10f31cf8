package io.jumpmq.management.http;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The response to a request.
 *
 * @param document the body, which is written as JSON unless it is a {@link HttpTransfer.Content}; null for no body
 * @param headers additional response headers
 */
public record Answer(int status, @Nullable Object document, Map<String, String> headers) {
    private static final int OK = 200;
    private static final int CREATED = 201;
    private static final int NO_CONTENT = 204;
    private static final int UNAVAILABLE = 503;

    public static Answer of(Object document) {
        return new Answer(OK, document, Map.of());
    }

    /** 201 if the request has created the object, otherwise 204. */
    public static Answer put(boolean made) {
        return made ? created() : done();
    }

    static Answer created() {
        return new Answer(CREATED, null, Map.of());
    }

    public static Answer done() {
        return new Answer(NO_CONTENT, null, Map.of());
    }

    /** The 503 response of a failed health check. */
    public static Answer unhealthy(Object document) {
        return new Answer(UNAVAILABLE, document, Map.of());
    }
}
