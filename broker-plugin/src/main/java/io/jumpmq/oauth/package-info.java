/**
 * Verifies OAuth 2 tokens with Nimbus, and fetches their issuers' keys. The work runs on this package's own threads,
 * never on an event loop. No class here is loaded unless {@code auth_backends} lists OAuth 2.
 */
@NullMarked
package io.jumpmq.oauth;

import org.jspecify.annotations.NullMarked;
