/**
 * Gives a client about as many unsettled deliveries as it needs to stay busy, whatever its prefetch limit allows.
 *
 * <p>An {@link AckPattern} tells how the client works, and a {@link DeliveryWindow} derives the limit. An elastic queue has one for
 * each consumer. A {@link ChannelWindow} shares one among a channel's consumers of queues that a ring spreads.
 */
@NullMarked
package io.jumpmq.broker.queue.window;

import org.jspecify.annotations.NullMarked;
