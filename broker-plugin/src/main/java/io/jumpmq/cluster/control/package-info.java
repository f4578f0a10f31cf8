/**
 * The controller of replicated queues: it detects lost nodes, and proposes failover, growth and drain to the catalog, which decides them.
 * Every node runs it, on the catalog's loop; only the catalog's leader proposes for other nodes. It does no I/O.
 */
@NullMarked
package io.jumpmq.cluster.control;

import org.jspecify.annotations.NullMarked;
