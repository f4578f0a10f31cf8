/**
 * An elastic queue's consumers: their members, the buckets that those own, and how each consumer works.
 *
 * <p>The {@link Roster} assigns buckets to members. A {@link ConsumerProfile} measures each consumer, and
 * {@link ConsumerWindows} limits that consumer's unsettled deliveries.
 */
@NullMarked
package io.jumpmq.broker.queue.elastic.members;

import org.jspecify.annotations.NullMarked;
