package io.jumpmq.security;

import io.jumpmq.security.Permission.Operation;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One permission of a token, in RabbitMQ's notation: {@code OPERATION:VHOST/RESOURCE[/ROUTING_KEY]}, each part a {@link
 * Wildcard}.
 */
public final class Scope {
    private static final Pattern FORM = Pattern.compile("(configure|write|read):([^/]*)/([^/]*)(?:/([^/]*))?");

    private final String text;
    private final Operation operation;
    private final Wildcard vhosts;
    private final Wildcard resources;
    private final @Nullable Wildcard keys;

    private Scope(Matcher parts) {
        text = parts.group();
        operation = Operation.valueOf(parts.group(1).toUpperCase(Locale.ROOT));
        vhosts = new Wildcard(parts.group(2));
        resources = new Wildcard(parts.group(3));
        keys = parts.group(4) == null ? null : new Wildcard(parts.group(4));
    }

    /**
     * Parses a scope. Returns empty if the text is not a permission, because tokens also carry scopes for other
     * purposes.
     */
    public static Optional<Scope> parse(String text) {
        Matcher parts = FORM.matcher(text);
        try {
            return parts.matches() ? Optional.of(new Scope(parts)) : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty(); // Invalid percent-encoding.
        }
    }

    boolean covers(String vhost) {
        return vhosts.matches(vhost, vhost);
    }

    boolean allows(String vhost, Operation wanted, String resource) {
        return operation == wanted && covers(vhost) && resources.matches(resource, vhost);
    }

    /** The regular expression for the resources that it allows; empty if it is about another operation or virtual host. */
    Optional<String> pattern(String vhost, Operation wanted) {
        return operation == wanted && covers(vhost) ? Optional.of(resources.asRegex(vhost)) : Optional.empty();
    }

    /**
     * Whether the scope allows this routing key on a topic exchange. As in RabbitMQ, a scope without a routing key part
     * allows none.
     */
    boolean allowsKey(String vhost, String key) {
        return keys != null && keys.matches(key, vhost);
    }

    /** The text that {@link #parse} reads. */
    @Override
    public String toString() {
        return text;
    }
}
