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
 * Which pages of other origins may use the API from a browser. Those that are named may do what their users may, with a password
 * that the browser remembers. With {@code *} any page may read what it has a password of its own for, and change nothing: a
 * browser's password is not for whoever comes along.
 *
 * @param origins as {@code https://dashboard.example}, or {@code *}
 * @param maxAgeSeconds for so long a browser need not ask again
 */
@PublicApi
public record Cors(Set<String> origins, int maxAgeSeconds) {
    /** No page of another origin may. */
    public static final Cors NONE = new Cors(Set.of(), 0);

    private static final String ANY = "*";

    /** In a class of their own, so that a broker without HTTP listeners runs without Undertow. */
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

    /** Whether pages of an origin may do what their users may. */
    boolean trusts(@Nullable String origin) {
        return origin != null && !origin.equals(ANY) && origins.contains(origin);
    }

    /** Tells the browser what the page may; whether the browser has asked nothing else, as it does before it sends a request. */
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
        told.put(Names.ALLOW_METHODS, trusted ? "HEAD, GET, PUT, POST, DELETE, OPTIONS" : "HEAD, GET, OPTIONS");
        told.put(Names.MAX_AGE, maxAgeSeconds);
        if (asked.contains(Names.REQUEST_HEADERS)) {
            told.put(Names.ALLOW_HEADERS, asked.getFirst(Names.REQUEST_HEADERS));
        }
        return true;
    }
}
