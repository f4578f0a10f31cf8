/**
 * Hides a change of a queue's leader from this node's clients. {@link io.jumpmq.cluster.failover.FailoverQueue} is the port; behind
 * it, each event loop keeps its own unanswered work and repeats it at the next leader. All state belongs to that loop, unless stated.
 */
@NullMarked
package io.jumpmq.cluster.failover;

import org.jspecify.annotations.NullMarked;
