package io.jumpmq.oauth;

import static io.jumpmq.oauth.InvalidTokenException.quoted;

import com.fasterxml.jackson.databind.JsonNode;
import com.nimbusds.jose.jwk.JWK;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The public keys of a JWKS. A key that cannot be read is skipped (RFC 7517, section 5).
 *
 * @param skipped the ids of the first few such keys, each with the reason
 */
record KeySet(List<JWK> keys, List<String> skipped) {
    static final KeySet EMPTY = new KeySet(List.of(), List.of());

    private static final int MAX_REPORTED = 10;

    static KeySet of(Iterable<JsonNode> entries) {
        List<JWK> keys = new ArrayList<>();
        List<String> skipped = new ArrayList<>();
        for (JsonNode entry : entries) {
            try {
                Optional.ofNullable(JWK.parse(entry.toString()).toPublicJWK()).ifPresent(keys::add);
            } catch (ParseException | RuntimeException e) { // Nimbus reports some defects with unchecked exceptions.
                if (skipped.size() < MAX_REPORTED) {
                    skipped.add(quoted(entry.path("kid").asText()) + ": " + quoted(e.getMessage()));
                }
            }
        }
        return new KeySet(keys, skipped);
    }
}
