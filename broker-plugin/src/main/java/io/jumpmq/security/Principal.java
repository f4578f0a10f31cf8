package io.jumpmq.security;

import io.jumpmq.security.Permission.Operation;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A client that has logged in: a {@link User} of the catalog, or the holder of a {@link Token}. */
public sealed interface Principal permits User, Token {
    String name();

    /** The user's tags, such as {@link User#ADMINISTRATOR}. */
    Set<String> tags();

    /** Whether it may connect to a virtual host. */
    boolean mayEnter(String vhost);

    /** Whether it may do this to the queue or exchange with this name. */
    boolean allows(String vhost, Operation operation, String resource);

    /** The regular expression for the names that {@link #allows} accepts; empty if there are none. */
    String pattern(String vhost, Operation operation);

    /** Whether its access to a topic exchange depends on the routing key. */
    boolean restrictsTopics(String vhost, String exchange);

    /** Whether it may publish or bind with this routing key on a topic exchange. */
    boolean allowsTopic(String vhost, String exchange, Operation operation, String key);

    /** The first of a message's keys with which it may not publish to a topic exchange; null if it may use all. */
    default @Nullable String refusedTopic(String vhost, String exchange, List<String> keys) {
        return keys.stream()
                .filter(key -> !allowsTopic(vhost, exchange, Operation.WRITE, key))
                .findFirst()
                .orElse(null);
    }
}
