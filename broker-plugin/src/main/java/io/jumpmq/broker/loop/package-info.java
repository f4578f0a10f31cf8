/**
 * The broker's interface to event loops. Each connection and each queue belongs to one loop; loops send each other
 * tasks in batches, through {@link io.jumpmq.broker.loop.Loop}.
 *
 * <p>{@link SteadyClock} supplies a time that does not jump when the system clock is set.
 */
@NullMarked
package io.jumpmq.broker.loop;

import org.jspecify.annotations.NullMarked;
