/**
 * Copies a queue's log from its leader to its followers. The catalog decides who leads and who is in sync; this package
 * decides when a record is safe. All of a replica's state belongs to one loop, in every role.
 *
 * <pre>
 * queue -> ReplicatingLog -> the leader's store
 *                         -> FollowerSession -> LeaderLane ==> FollowerLane -> the follower's store
 *          Safety <- flushes of both stores
 * </pre>
 *
 * <p>The comments cite the rules of {@code docs/decisions/0012-replication.md} by their numbers.
 */
@NullMarked
package io.jumpmq.cluster.replication;

import org.jspecify.annotations.NullMarked;
