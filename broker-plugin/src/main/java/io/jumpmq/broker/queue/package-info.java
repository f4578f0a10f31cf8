/**
 * The queue core: a queue's messages, consumers, limits and dead-lettering. It is deterministic, and receives the time
 * as an argument. Each queue's state belongs to one event loop.
 */
@NullMarked
package io.jumpmq.broker.queue;

import org.jspecify.annotations.NullMarked;
