package io.jumpmq.management.http;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.VirtualHost;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Removes line breaks from the queue and exchange names in API requests. The broker removes them from names in AMQP
 * 0-9-1 methods too, so AMQP clients could not reach an object whose name has one.
 */
public final class ObjectNames {
    private static final Pattern ROUTES = Pattern.compile("/api/(queues|exchanges|bindings|rings)/");
    private static final List<String> PARAMETERS = List.of("name", "exchange", "source", "destination");

    private ObjectNames() {}

    /** The name without line breaks, unless an earlier release has stored an object under the exact name. */
    public static String resolve(Catalog catalog, String vhost, String name) {
        VirtualHost in = catalog.vhost(vhost);
        boolean exists = in != null && (in.queue(name) != null || in.exchange(name) != null);
        return exists ? name : name.replace("\r", "").replace("\n", "");
    }

    /** Resolves the names among a route's path parameters in place, before permissions are checked. */
    public static void resolveAll(Catalog catalog, String route, Map<String, String> path) {
        String vhost = path.get("vhost");
        if (vhost != null && ROUTES.matcher(route).lookingAt()) {
            PARAMETERS.forEach(key -> path.computeIfPresent(key, (unused, name) -> resolve(catalog, vhost, name)));
        }
    }
}
