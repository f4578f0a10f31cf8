package io.jumpmq.security;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A user in the catalog.
 *
 * @param tags for example {@code administrator}
 * @param permissions by virtual host; the user has no access to a virtual host without an entry
 * @param topicPermissions by virtual host and exchange; an exchange without an entry allows every routing key
 */
public record User(
        String name,
        PasswordHash password,
        Set<String> tags,
        Map<String, Permission> permissions,
        Map<String, Map<String, TopicPermission>> topicPermissions,
        UserLimits limits)
        implements Principal {
    /** The tag of a user who may do everything in the management interfaces. */
    public static final String ADMINISTRATOR = "administrator";

    /** The tag of a user who may publish with another user's name in the {@code user-id} property. */
    public static final String IMPERSONATOR = "impersonator";

    public User {
        tags = Set.copyOf(tags);
        permissions = Map.copyOf(permissions);
        topicPermissions = Map.copyOf(topicPermissions);
    }

    /** Creates a user without topic permissions or limits. */
    public User(String name, PasswordHash password, Set<String> tags, Map<String, Permission> permissions) {
        this(name, password, tags, permissions, Map.of(), UserLimits.NONE);
    }

    @Override
    public boolean mayEnter(String vhost) {
        return permissions.containsKey(vhost);
    }

    @Override
    public boolean allows(String vhost, Permission.Operation operation, String resource) {
        Permission permission = permissions.get(vhost);
        return permission != null && permission.allows(operation, resource);
    }

    @Override
    public String pattern(String vhost, Permission.Operation operation) {
        Permission permission = permissions.get(vhost);
        return permission == null ? "" : permission.text(operation);
    }

    @Override
    public boolean restrictsTopics(String vhost, String exchange) {
        return topicPermission(vhost, exchange) != null;
    }

    @Override
    public boolean allowsTopic(String vhost, String exchange, Permission.Operation operation, String key) {
        TopicPermission topics = topicPermission(vhost, exchange);
        return topics == null || topics.allows(operation, key);
    }

    @Override
    public @Nullable String refusedTopic(String vhost, String exchange, List<String> keys) {
        TopicPermission topics = topicPermission(vhost, exchange);
        return topics == null ? null : topics.refusedAmong(keys);
    }

    /** The user's permission for a topic exchange; null if every routing key is allowed. */
    public @Nullable TopicPermission topicPermission(String vhost, String exchange) {
        return topicPermissions.getOrDefault(vhost, Map.of()).get(exchange);
    }
}
