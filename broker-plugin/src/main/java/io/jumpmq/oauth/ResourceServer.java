package io.jumpmq.oauth;

import static io.jumpmq.oauth.InvalidTokenException.quoted;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.security.Scope;
import io.jumpmq.security.Token;
import io.jumpmq.security.Wildcard;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An audience that the broker accepts, with the rules that turn a token's claims into a name, tags and permissions.
 *
 * @param type the type of the rich authorization requests that apply; null if none do
 * @param scopeClaims the paths of further claims with scopes, with dots between nested names
 * @param aliases maps an alias to the space-separated scopes that it stands for
 * @param nameClaims the claims that are tried for the user name, before {@code sub} and {@code client_id}
 */
public record ResourceServer(
        String id,
        @Nullable String type,
        boolean verifiesAudience,
        boolean requiresExpiry,
        String scopePrefix,
        List<String> scopeClaims,
        Map<String, String> aliases,
        List<String> nameClaims,
        Provider provider) {
    /** The claims that are always searched for scopes. The second appears in Keycloak's requesting party tokens. */
    private static final List<String> STANDARD_SCOPE_CLAIMS = List.of("scope", "authorization.permissions.scopes");

    private static final Pattern UNESCAPED_DOT = Pattern.compile("(?<!\\\\)\\.");
    private static final String TAG = "tag:";
    private static final int MAX_NAME_BYTES = 255;

    /**
     * Matches a variable in a scope that stands for a claim, such as <code>{sub}</code>. It does not match
     * <code>{vhost}</code>, which is replaced later, at each permission check.
     */
    private static final Pattern VARIABLE = Pattern.compile("\\{(?!vhost})([^{}]*)}");

    /** What the claims of a verified token grant. */
    Token grant(Map<String, Object> claims, long expiresAtMillis) {
        List<String> scopes = scopes(claims).distinct().toList();
        Set<String> tags = withoutPrefix(scopes.stream(), TAG).collect(Collectors.toSet());
        List<Scope> permissions = scopes.stream()
                .flatMap(scope -> expanded(scope, claims).flatMap(Scope::parse).stream())
                .toList();
        return new Token(name(claims), tags, permissions, expiresAtMillis);
    }

    private String name(Map<String, Object> claims) {
        String name = Stream.concat(nameClaims.stream(), Stream.of("sub", "client_id"))
                .flatMap(claim -> claims.get(claim) instanceof String text ? Stream.of(text) : Stream.empty())
                .findFirst()
                .orElse("unknown");
        if (name.getBytes(UTF_8).length > MAX_NAME_BYTES || name.chars().anyMatch(Character::isISOControl)) {
            throw new InvalidTokenException("its user name " + quoted(name) + " is longer than " + MAX_NAME_BYTES
                    + " bytes or contains control characters");
        }
        return name;
    }

    /** This server's scopes, without their prefix. */
    private Stream<String> scopes(Map<String, Object> claims) {
        Stream<String> standard =
                STANDARD_SCOPE_CLAIMS.stream().flatMap(path -> at(claims, path)).flatMap(ResourceServer::listed);
        Stream<String> additional =
                scopeClaims.stream().flatMap(path -> at(claims, path)).flatMap(this::scopesIn);
        Stream<String> listed = Stream.concat(standard, additional)
                .flatMap(scope -> Stream.concat(Stream.of(scope), words(aliases.getOrDefault(scope, ""))));
        Stream<String> requested = type == null ? Stream.empty() : AuthorizationDetails.scopes(claims, id, type);
        return Stream.concat(withoutPrefix(listed, scopePrefix), requested);
    }

    /** The values at a path. A dot belongs to a claim's name if it is escaped, or if that name is a URL (Auth0). */
    private static Stream<Object> at(@Nullable Object node, String path) {
        if (node instanceof List<?> list) {
            return list.stream().flatMap(element -> at(element, path));
        }
        if (!(node instanceof Map<?, ?> map)) {
            return Stream.empty();
        }
        if (path.contains("/") && map.containsKey(path)) {
            return Stream.ofNullable(map.get(path));
        }
        String[] nameAndRest = UNESCAPED_DOT.split(path, 2);
        Object value = map.get(nameAndRest[0].replace("\\.", "."));
        return nameAndRest.length == 1 ? Stream.ofNullable(value) : at(value, nameAndRest[1]);
    }

    /**
     * Reads the scopes in a claim, which is a space-separated text, a list, or a map from resource server ids to
     * either.
     */
    private Stream<String> scopesIn(Object claim) {
        return claim instanceof Map<?, ?> byServer
                ? listed(byServer.get(id)).map(scope -> id + "." + scope)
                : listed(claim);
    }

    /** Splits a string at spaces, or returns the strings of a list. */
    static Stream<String> listed(@Nullable Object claim) {
        return claim instanceof String text ? words(text) : AuthorizationDetails.texts(claim);
    }

    private static Stream<String> words(String text) {
        return Stream.of(text.split(" ", -1)).filter(word -> !word.isEmpty());
    }

    private static Stream<String> withoutPrefix(Stream<String> scopes, String prefix) {
        return scopes.filter(scope -> scope.startsWith(prefix)).map(scope -> scope.substring(prefix.length()));
    }

    /** Replaces variables by claims, as literal text. Empty if the token lacks one of those claims. */
    private static Optional<String> expanded(String scope, Map<String, Object> claims) {
        if (!VARIABLE.matcher(scope).results().allMatch(variable -> claims.get(variable.group(1)) instanceof String)) {
            return Optional.empty();
        }
        return Optional.of(VARIABLE.matcher(scope)
                .replaceAll((MatchResult variable) ->
                        Matcher.quoteReplacement(Wildcard.literal(String.valueOf(claims.get(variable.group(1)))))));
    }
}
