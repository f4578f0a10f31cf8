/**
 * Access to queues across nodes: proxies for remote queues, and the host that serves local queues to other nodes. State
 * belongs to the calling loop, unless a class says otherwise.
 */
@NullMarked
package io.jumpmq.cluster.queue;

import org.jspecify.annotations.NullMarked;
