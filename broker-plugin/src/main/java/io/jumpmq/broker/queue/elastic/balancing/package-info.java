/** Measures how far the members of an elastic queue are behind, and chooses the buckets that move. */
@NullMarked
package io.jumpmq.broker.queue.elastic.balancing;

import org.jspecify.annotations.NullMarked;
