/** Chooses the next message and its consumer, and keeps deliveries until they are settled. */
@NullMarked
package io.jumpmq.broker.queue.delivery;

import org.jspecify.annotations.NullMarked;
