/**
 * One node's broker, assembled by {@link io.jumpmq.broker.Broker}, and the operations that sessions and operators share:
 * authorization, limits, direct reply-to, tracing, and publishing, fetching and deleting without a client connection.
 */
@NullMarked
package io.jumpmq.broker;

import org.jspecify.annotations.NullMarked;
