/**
 * The controller of replicated queues. It detects failed nodes, and proposes failovers, new replicas and maintenance
 * mode to the catalog. Every node runs it, on the catalog's loop. It does no I/O.
 */
@NullMarked
package io.jumpmq.cluster.control;

import org.jspecify.annotations.NullMarked;
