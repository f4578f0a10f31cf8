/**
 * The broker's interface to event loops. Each connection and each queue belongs to one loop; loops send each other
 * tasks in batches, through {@link io.jumpmq.broker.loop.Loop}.
 */
@NullMarked
package io.jumpmq.broker.loop;

import org.jspecify.annotations.NullMarked;
