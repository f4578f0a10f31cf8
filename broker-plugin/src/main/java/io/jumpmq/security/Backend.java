package io.jumpmq.security;

import java.util.concurrent.CompletableFuture;

/** An entry of {@code auth_backends}. */
public sealed interface Backend {
    Backend INTERNAL = new Internal();

    /** Checks passwords against the users in the catalog. */
    record Internal() implements Backend {}

    /** Takes the password as an OAuth 2 token, and ignores the user name. */
    non-sealed interface Tokens extends Backend {
        /**
         * Verifies a token without blocking. The result never completes exceptionally, and arrives on any thread within
         * a few seconds.
         */
        CompletableFuture<Authenticator.Outcome> verify(String token);
    }
}
