/** Delayed retries and pauses of a queue's keys. The queue's loop owns all state. */
@NullMarked
package io.jumpmq.broker.queue.retry;

import org.jspecify.annotations.NullMarked;
