/** A queue's view of its consumers: their prefetch, credit and turn. */
@NullMarked
package io.jumpmq.broker.queue.consumer;

import org.jspecify.annotations.NullMarked;
