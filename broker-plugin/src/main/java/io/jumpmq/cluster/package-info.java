/**
 * Cluster membership, and the replication of the catalog by MicroRaft, which runs on the catalog's loop.
 *
 * <p>{@code app.cluster.ClusterMembership} wires these parts into a node; a single node has none of them.
 *
 * <ul>
 *   <li>Consensus: {@link Engine} runs MicroRaft, and {@link EngineGuard} filters its messages to work around its
 *       faults.
 *   <li>The catalog: {@link ClusterCatalogLog} proposes commands, and {@link CatalogReplica} decides each log entry on
 *       every node. {@link AppliedWaits} delays the answer until the reachable nodes have applied the entry.
 *       {@link OfflineReplay} decides the log of a stopped node, for {@code store recover}.
 *   <li>Membership: {@link ClusterNode} founds or joins a cluster, {@link PeerStatus} tracks the other nodes,
 *       {@link Voting} assigns the votes, and {@link ClusterAdmin} serves operators.
 *   <li>Liveness: {@link Liveness} runs the {@link io.jumpmq.cluster.control.FailureDetector}, which judges peers by
 *       their heartbeats. Failover, replication, the list of nodes and the readiness check use its judgement. The
 *       {@link io.jumpmq.cluster.control.Controller} proposes failovers and new replicas to the catalog.
 *   <li>Absent nodes: {@link Evictions} frees the exclusive and temporary queues of an unreachable node, by the rules
 *       of {@code broker.catalog.decision.NodeLifecycle}. Until then, {@link io.jumpmq.broker.EvictionWait} delays a
 *       client that declares such a queue again. When the node returns, its {@link LocalOwners} closes the connections
 *       that have lost their queues.
 * </ul>
 *
 * <p>The traffic of queues bypasses Raft. The catalog's {@link io.jumpmq.broker.catalog.replica.ReplicaSet} names a
 * queue's leader and replicas. A classic queue has a set of one, so all queues take this path:
 *
 * <pre>
 * session -> failover.FailoverQueue                 keeps unanswered work for the next leader
 *         -> queue.RemoteQueue ==> queue.QueueHost  if the leader is on another node
 *         -> broker.leader.LocalQueue               recognises resent publishes; restores consumers' claims
 *         -> replication.ReplicatingLog ==> replication.FollowerLane -> each replica's store
 * </pre>
 */
@NullMarked
package io.jumpmq.cluster;

import org.jspecify.annotations.NullMarked;
