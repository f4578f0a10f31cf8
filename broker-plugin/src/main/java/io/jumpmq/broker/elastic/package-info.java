/**
 * The parts of an elastic queue that need no messages: its settings, its members and their buckets, the compact lines of positions,
 * and what operators see of it. Mutable state belongs to the queue's loop. {@code broker.queue} builds the queue from these parts.
 */
@NullMarked
package io.jumpmq.broker.elastic;

import org.jspecify.annotations.NullMarked;
