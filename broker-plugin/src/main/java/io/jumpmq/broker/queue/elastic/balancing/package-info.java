/**
 * Measures how far the members of an elastic queue are behind, and chooses the buckets that move.
 *
 * <p>The {@link LagMeter} measures, the {@link LagBalancer} moves buckets, and {@link Lending} shares the buckets of a
 * full member with the others. {@link Interruptions} keeps the backlog of a pause or an outage from counting as lag.
 */
@NullMarked
package io.jumpmq.broker.queue.elastic.balancing;

import org.jspecify.annotations.NullMarked;
