/** Cluster settings, peer discovery, and the wiring that makes a node or a router part of a cluster. */
@NullMarked
package io.jumpmq.app.cluster;

import org.jspecify.annotations.NullMarked;
