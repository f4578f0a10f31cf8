/**
 * One node's broker, assembled by {@link io.jumpmq.broker.Broker}. The package also has the operations that client
 * sessions and the management API share: authorization, limits, direct reply-to and tracing. {@link
 * io.jumpmq.broker.OperatorChannel} publishes, fetches and deletes without a client connection.
 */
@NullMarked
package io.jumpmq.broker;

import org.jspecify.annotations.NullMarked;
