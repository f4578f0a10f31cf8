/** The immutable values that a queue exchanges with the store and its replicas. */
@NullMarked
package io.jumpmq.broker.queue.stored;

import org.jspecify.annotations.NullMarked;
