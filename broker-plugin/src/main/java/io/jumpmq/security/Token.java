package io.jumpmq.security;

import io.jumpmq.security.Permission.Operation;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The name, tags and permissions that a verified OAuth 2 token grants. It inherits no permissions from a catalog user
 * of the same name.
 *
 * @param expiresAtMillis in wall-clock time; {@link Long#MAX_VALUE} if the token never expires
 */
public record Token(String name, Set<String> tags, List<Scope> scopes, long expiresAtMillis) implements Principal {
    /** The longest encoded token. */
    public static final int MAX_BYTES = 15_000;

    public Token {
        tags = Set.copyOf(tags);
        scopes = List.copyOf(scopes);
    }

    @Override
    public boolean mayEnter(String vhost) {
        return scopes.stream().anyMatch(scope -> scope.covers(vhost));
    }

    @Override
    public boolean allows(String vhost, Operation operation, String resource) {
        return scopes.stream().anyMatch(scope -> scope.allows(vhost, operation, resource));
    }

    @Override
    public String pattern(String vhost, Operation operation) {
        return scopes.stream()
                .flatMap(scope -> scope.pattern(vhost, operation).stream())
                .collect(Collectors.joining("|"));
    }

    @Override
    public boolean restrictsTopics(String vhost, String exchange) {
        return true;
    }

    @Override
    public boolean allowsTopic(String vhost, String exchange, Operation operation, String key) {
        for (Scope scope : scopes) {
            if (scope.allows(vhost, operation, exchange) && scope.allowsKey(vhost, key)) {
                return true;
            }
        }
        return false;
    }
}
