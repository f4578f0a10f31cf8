package io.jumpmq.security;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Two patterns for the routing keys with which a user may publish to a topic exchange and bind to it. As in RabbitMQ,
 * the empty pattern matches only the empty key. <code>{username}</code> and <code>{vhost}</code> in a pattern are
 * replaced by those names.
 *
 * @param write the pattern for publishing, as it was given
 * @param read the pattern for binding, as it was given
 */
public record TopicPermission(String write, String read, NamePattern writing, NamePattern reading) {
    /**
     * Compiles the patterns for this user and virtual host.
     *
     * @throws java.util.regex.PatternSyntaxException if one is invalid or too long
     */
    public static TopicPermission of(String user, String vhost, String write, String read) {
        return new TopicPermission(write, read, filled(write, user, vhost), filled(read, user, vhost));
    }

    private static NamePattern filled(String pattern, String user, String vhost) {
        return NamePattern.of(
                pattern.isEmpty()
                        ? "^$"
                        : pattern.replace("{username}", literal(user)).replace("{vhost}", literal(vhost)));
    }

    /** Escapes a name so that a pattern matches it literally. */
    private static String literal(String name) {
        return name.replaceAll("[^\\p{L}\\p{N}_ /]", "\\\\$0");
    }

    /**
     * The first of a message's keys with which the user may not publish, or at which matching has taken too long; null
     * if none.
     */
    @Nullable String refusedAmong(List<String> keys) {
        NameSearch search = new NameSearch(writing);
        for (String key : keys) {
            try {
                if (!search.matches(key)) {
                    return key;
                }
            } catch (NamePattern.TooCostlyException e) {
                return key;
            }
        }
        return null;
    }

    /** Whether the operation is allowed with this routing key. */
    public boolean allows(Permission.Operation operation, String key) {
        return switch (operation) {
            case WRITE -> writing.fits(key);
            case READ -> reading.fits(key);
            case CONFIGURE -> true;
        };
    }
}
