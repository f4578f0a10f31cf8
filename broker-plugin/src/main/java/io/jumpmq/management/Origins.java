package io.jumpmq.management;

import io.jumpmq.management.http.HttpError;
import io.undertow.server.HttpServerExchange;
import io.undertow.util.HeaderMap;
import io.undertow.util.Headers;
import io.undertow.util.HttpString;
import io.undertow.util.Methods;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Protects against cross-site request forgery, in which another site's page makes a browser send a modifying request
 * with the password that the browser remembers.
 *
 * <p>Each of the headers {@code Sec-Fetch-Site}, {@code Origin} and {@code Referer} must name this server if it is
 * present. A request without any of them may come from a tool, or from an old browser that was told to hide the
 * referrer. Another site can make such a browser submit a form, so the content types of forms are refused. {@code curl
 * -d} also sends a form's content type, but is accepted because its user agent does not begin with Mozilla, as that of
 * every browser does. Origins that {@link Cors} trusts count as this server's own.
 */
final class Origins {
    private static final HttpString SEC_FETCH_SITE = new HttpString("Sec-Fetch-Site");
    private static final String CURL_TYPE = "application/x-www-form-urlencoded";
    private static final Set<String> FORM_TYPES = Set.of("text/plain", "multipart/form-data");
    private static final Set<String> OWN_SITES = Set.of("same-origin", "none");

    private Origins() {}

    /**
     * Accepts every GET and HEAD request. It accepts a request with another method unless that comes from a page of an
     * untrusted origin, or may be a form that such a page has submitted.
     *
     * @throws HttpError 403 if the request is not accepted
     */
    static void requireOwn(HttpServerExchange exchange, Cors cors) {
        if (exchange.getRequestMethod().equals(Methods.GET)
                || exchange.getRequestMethod().equals(Methods.HEAD)) {
            return;
        }
        HeaderMap headers = exchange.getRequestHeaders();
        String site = headers.getFirst(SEC_FETCH_SITE);
        String origin = headers.getFirst(Headers.ORIGIN);
        String referrer = headers.getFirst(Headers.REFERER);
        String host = headers.getFirst(Headers.HOST);
        boolean trusted = cors.trusts(origin) && (referrer == null || referrer.startsWith(origin + "/"));
        boolean own = (site == null || OWN_SITES.contains(site))
                && (origin == null || names(origin, host))
                && (referrer == null || names(referrer, host));
        if (!own && !trusted) {
            throw new HttpError(
                    403,
                    "forbidden",
                    "cross-origin request refused: allow the origin with management.cors.allow_origins");
        }
        if (site == null && origin == null && referrer == null && isForm(headers)) {
            throw new HttpError(
                    403, "forbidden", "form submissions are refused: send 'Content-Type: application/json'");
        }
    }

    /** Whether a URL has this host and port. Its path is ignored. */
    private static boolean names(String url, @Nullable String host) {
        int scheme = url.indexOf("://");
        if (scheme < 0 || host == null) {
            return false;
        }
        int path = url.indexOf('/', scheme + 3);
        return url.substring(scheme + 3, path < 0 ? url.length() : path).equalsIgnoreCase(host);
    }

    private static boolean isForm(HeaderMap headers) {
        String type = headers.getFirst(Headers.CONTENT_TYPE);
        if (type == null) {
            return false;
        }
        String essence = type.split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
        String agent = headers.getFirst(Headers.USER_AGENT);
        return FORM_TYPES.contains(essence)
                || (essence.equals(CURL_TYPE) && agent != null && agent.startsWith("Mozilla/"));
    }
}
