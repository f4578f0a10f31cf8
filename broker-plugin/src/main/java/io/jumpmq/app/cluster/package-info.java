/**
 * Cluster settings, peer discovery, and the wiring that makes a node or a router part of a cluster.
 *
 * <p>{@link ClusterMembership} wires a broker into its cluster. {@link Discovery} finds peers by a list, by DNS or in a
 * StatefulSet. {@link ClusterFormation} uses it to found or join a cluster, and {@link Rediscovery} to find members
 * whose addresses have changed.
 */
@NullMarked
package io.jumpmq.app.cluster;

import org.jspecify.annotations.NullMarked;
