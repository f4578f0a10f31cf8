package io.jumpmq.management;

import io.jumpmq.value.PublicApi;
import io.undertow.server.HttpServerExchange;
import io.undertow.util.HeaderMap;
import io.undertow.util.Headers;
import io.undertow.util.HttpString;
import io.undertow.util.Methods;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The CORS settings: which web pages of other origins may use the API from a browser. A page of a listed origin may do
 * all that its user may, with the password that the browser remembers. With {@code *}, any page may read the API if it
 * sends credentials itself, but it can neither change anything nor use the browser's remembered password.
 *
 * @param origins origins such as {@code https://dashboard.example}, or {@code *}
 * @param maxAgeSeconds how long a browser may cache the response to a preflight request
 */
@PublicApi
public record Cors(Set<String> origins, int maxAgeSeconds) {
    /** Allows no other origin. */
    public static final Cors NONE = new Cors(Set.of(), 0);

    private static final String ANY = "*";

    /**
     * The CORS header names. Their type belongs to Undertow, so they are in a class of their own: a broker without HTTP
     * listeners can then use {@link Cors} without loading Undertow.
     */
    private static final class Names {
        static final HttpString ALLOW_ORIGIN = new HttpString("Access-Control-Allow-Origin");
        static final HttpString ALLOW_CREDENTIALS = new HttpString("Access-Control-Allow-Credentials");
        static final HttpString ALLOW_METHODS = new HttpString("Access-Control-Allow-Methods");
        static final HttpString ALLOW_HEADERS = new HttpString("Access-Control-Allow-Headers");
        static final HttpString MAX_AGE = new HttpString("Access-Control-Max-Age");
        static final HttpString REQUEST_METHOD = new HttpString("Access-Control-Request-Method");
        static final HttpString REQUEST_HEADERS = new HttpString("Access-Control-Request-Headers");
    }

    public Cors {
        origins = Set.copyOf(origins);
    }

    /** Whether the origin is listed by name, so that its pages may do all that their users may. */
    boolean trusts(@Nullable String origin) {
        return origin != null && !origin.equals(ANY) && origins.contains(origin);
    }

    /**
     * Adds the CORS headers to the response. Returns whether the request is a preflight, which needs no further
     * handling.
     */
    boolean tell(HttpServerExchange exchange) {
        HeaderMap asked = exchange.getRequestHeaders();
        HeaderMap told = exchange.getResponseHeaders();
        String origin = asked.getFirst(Headers.ORIGIN);
        boolean trusted = trusts(origin);
        if (origins.isEmpty()) {
            return false;
        }
        told.put(Headers.VARY, "origin");
        if (origin == null || !(trusted || origins.contains(ANY))) {
            return false;
        }
        told.put(Names.ALLOW_ORIGIN, trusted ? origin : ANY);
        if (trusted) {
            told.put(Names.ALLOW_CREDENTIALS, "true");
        }
        if (!exchange.getRequestMethod().equals(Methods.OPTIONS) || !asked.contains(Names.REQUEST_METHOD)) {
            return false;
        }
        told.put(Names.ALLOW_METHODS, trusted ? "HEAD, GET, PUT, PATCH, POST, DELETE, OPTIONS" : "HEAD, GET, OPTIONS");
        told.put(Names.MAX_AGE, maxAgeSeconds);
        if (asked.contains(Names.REQUEST_HEADERS)) {
            told.put(Names.ALLOW_HEADERS, asked.getFirst(Names.REQUEST_HEADERS));
        }
        return true;
    }
}
