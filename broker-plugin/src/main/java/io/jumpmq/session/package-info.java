/**
 * What the connections of both protocols share: their settings, the interface to their socket, and their statistics.
 *
 * <p>Each {@link Protocol} creates its own kind of {@link Connection}. The {@link PublishGate} stops a connection
 * during an alarm, or until a queue renews the {@link io.jumpmq.broker.flow.Credits} of the connection's loop. The
 * {@link AckBarrier} applies an acknowledgement only after the connection's earlier publishes are answered.
 *
 * <p>A connection uses its socket only through {@link ConnectionOutput}.
 */
@NullMarked
package io.jumpmq.session;

import org.jspecify.annotations.NullMarked;
