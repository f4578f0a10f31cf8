/**
 * The controller of replicated queues: it detects lost nodes, and proposes failover, growth and drain to the catalog, which decides them.
 * Every node runs it, on the catalog's loop. It does no I/O.
 */
@NullMarked
package io.jumpmq.cluster.control;

import org.jspecify.annotations.NullMarked;
