/** A queue's view of its consumers: their prefetch limits, their credit and their round-robin order. */
@NullMarked
package io.jumpmq.broker.queue.consumer;

import org.jspecify.annotations.NullMarked;
