/**
 * Moves a queue as release 0e52d9b did, by consuming and republishing its messages. Needed only while a cluster has
 * nodes of that release, and to finish a move that its data directories record. Only {@code ClusterQueues} calls it.
 */
@NullMarked
package io.jumpmq.cluster.legacy;

import org.jspecify.annotations.NullMarked;
