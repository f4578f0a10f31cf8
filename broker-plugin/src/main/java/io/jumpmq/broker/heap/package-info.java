/**
 * Keeps the objects that clients create, such as queues, bindings and consumers, from exhausting the heap.
 *
 * <p>{@link io.jumpmq.broker.heap.HeapEstimate} derives a {@link io.jumpmq.broker.heap.HeapLevel} from the live heap that
 * the garbage collector measures, and {@link io.jumpmq.broker.heap.HeapGuard} refuses new objects by that level. {@link
 * io.jumpmq.broker.heap.Census} counts the objects, to tell when a measurement is due and whom to name in a report. {@code
 * docs/internals/memory.md} has the thresholds.
 */
@NullMarked
package io.jumpmq.broker.heap;

import org.jspecify.annotations.NullMarked;
