/** Cluster membership, and the replication of the catalog by MicroRaft, which runs on the catalog's loop. */
@NullMarked
package io.jumpmq.cluster;

import org.jspecify.annotations.NullMarked;
