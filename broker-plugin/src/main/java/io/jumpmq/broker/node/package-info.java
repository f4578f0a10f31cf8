/** Cluster-wide identifiers of nodes, their incarnations and their connections. All are immutable. */
@NullMarked
package io.jumpmq.broker.node;

import org.jspecify.annotations.NullMarked;
