/**
 * The ring of one consistent-hash exchange: an array from bucket to destination, the commands that change it, and the
 * share of keys that each change moves. The package also has the {@link io.jumpmq.ring.Assignment} of an elastic
 * queue's buckets to its members, and the {@link io.jumpmq.ring.Spread} of a ring's queues over workers.
 *
 * <p>A {@link io.jumpmq.ring.Ring} belongs to one writer, and so does an {@link io.jumpmq.ring.Assignment.Edit}. {@link
 * io.jumpmq.ring.RingState} and all other types are immutable values for any thread.
 *
 * <p>Every public type here is public API, and keeps working in later releases.
 */
@NullMarked
package io.jumpmq.ring;

import org.jspecify.annotations.NullMarked;
