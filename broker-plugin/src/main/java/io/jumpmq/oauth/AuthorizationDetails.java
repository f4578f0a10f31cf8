package io.jumpmq.oauth;

import io.jumpmq.security.Wildcard;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Translates rich authorization requests (RFC 9396) into scopes. A location looks like {@code
 * cluster:ID/vhost:V/queue:Q}.
 */
final class AuthorizationDetails {
    private static final Set<String> TAGS = Set.of("administrator", "monitoring", "policymaker", "management");
    private static final Set<String> OPERATIONS = Set.of("configure", "write", "read");

    private AuthorizationDetails() {}

    /**
     * Translates the entries of a token's {@code authorization_details} claim that have this type, and that apply to
     * this resource server. The scopes have no prefix.
     */
    static Stream<String> scopes(Map<String, Object> claims, String server, String type) {
        if (!(claims.get("authorization_details") instanceof List<?> details)) {
            return Stream.empty();
        }
        return details.stream()
                .flatMap(detail -> detail instanceof Map<?, ?> request && type.equals(request.get("type"))
                        ? scopes(request, server)
                        : Stream.empty());
    }

    private static Stream<String> scopes(Map<?, ?> request, String server) {
        return texts(request.get("locations"))
                .flatMap(location -> resources(location, server))
                .flatMap(resources -> texts(request.get("actions"))
                        .filter(action -> TAGS.contains(action) || OPERATIONS.contains(action))
                        .map(action -> TAGS.contains(action) ? "tag:" + action : action + ":" + resources));
    }

    /**
     * Converts a location to {@code VHOST/RESOURCE/ROUTING_KEY}. The result is empty if the location is on another
     * server, or names both a queue and an exchange.
     */
    private static Stream<String> resources(String location, String server) {
        Map<String, String> parts = new HashMap<>();
        for (String part : location.split("/", -1)) {
            String[] nameAndValue = part.split(":", 2);
            if (nameAndValue.length == 2) {
                parts.put(nameAndValue[0], nameAndValue[1]);
            }
        }
        String cluster = parts.get("cluster");
        String resource = parts.getOrDefault("queue", parts.getOrDefault("exchange", "*"));
        if (cluster == null
                || !new Wildcard(cluster).matches(server)
                || !parts.getOrDefault("exchange", resource).equals(resource)) {
            return Stream.empty();
        }
        return Stream.of(
                parts.getOrDefault("vhost", "*") + "/" + resource + "/" + parts.getOrDefault("routing-key", "*"));
    }

    /** The strings of a JSON value that is either one string or a list. */
    static Stream<String> texts(@Nullable Object value) {
        Stream<?> values = value instanceof List<?> list ? list.stream() : Stream.ofNullable(value);
        return values.filter(String.class::isInstance).map(String.class::cast);
    }
}
