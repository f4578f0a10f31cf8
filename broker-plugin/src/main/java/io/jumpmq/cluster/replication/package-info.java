/**
 * Copies a queue's log from its leader to its followers. The catalog decides who leads and who is in sync; this package
 * decides when a record is safe. All of a replica's state belongs to one loop, in every role.
 *
 * <pre>
 * queue -> ReplicatingLog -> the leader's store
 *                         -> FollowerSession -> LeaderLane ==> FollowerLane -> the follower's store
 *          Safety &lt;- flushes of both stores
 * </pre>
 *
 * <p>{@link Safety} releases a confirm once all replicas in sync have flushed the message. {@link CatchUp} makes a
 * follower equal to its leader. A {@link Leadership} is one period in which this node leads a queue. To move a queue,
 * the cluster adds a replica, transfers the lead and drops the old replica.
 *
 * <p>The comments cite the rules of {@code docs/decisions/0012-replication.md} by their numbers.
 */
@NullMarked
package io.jumpmq.cluster.replication;

import org.jspecify.annotations.NullMarked;
