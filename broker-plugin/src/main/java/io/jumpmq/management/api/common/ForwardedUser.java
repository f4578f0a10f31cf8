package io.jumpmq.management.api.common;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.management.http.Fields;
import io.jumpmq.security.Principal;
import io.jumpmq.security.Scope;
import io.jumpmq.security.Token;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the user's identity in a request that one node forwards to another. A user who logged in with an
 * OAuth 2 token is not in the catalog, so the request carries the token's name, tags, scopes and expiry.
 */
final class ForwardedUser {
    private static final String USER = "user";
    private static final String TOKEN = "token";

    private ForwardedUser() {}

    static void write(Principal user, Map<String, @Nullable Object> question) {
        if (user instanceof Token token) {
            question.put(
                    TOKEN,
                    Map.of(
                            "name", token.name(),
                            "tags", token.tags(),
                            "scopes",
                                    token.scopes().stream().map(Scope::toString).toList(),
                            "expires", token.expiresAtMillis()));
        } else {
            question.put(USER, user.name());
        }
    }

    /** Reads the user of a forwarded request. Returns null if this node's catalog does not have that user yet. */
    static @Nullable Principal read(Fields question, Catalog catalog) {
        JsonNode token = question.node().get(TOKEN);
        if (token == null) {
            return catalog.user(question.requiredText(USER));
        }
        return new Token(
                token.path("name").asText(),
                texts(token.path("tags")).collect(Collectors.toSet()),
                texts(token.path("scopes"))
                        .flatMap(scope -> Scope.parse(scope).stream())
                        .toList(),
                token.path("expires").asLong());
    }

    private static Stream<String> texts(JsonNode list) {
        return StreamSupport.stream(list.spliterator(), false).map(JsonNode::asText);
    }
}
