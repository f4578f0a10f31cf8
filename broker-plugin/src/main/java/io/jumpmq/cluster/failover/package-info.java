/**
 * Hides a change of a queue's leader from this node's clients. Sessions use a {@link
 * io.jumpmq.cluster.failover.FailoverQueue}. Behind it, each event loop keeps its own unanswered work and resends it to
 * the next leader. All state is confined to that loop, unless a comment says otherwise.
 */
@NullMarked
package io.jumpmq.cluster.failover;

import org.jspecify.annotations.NullMarked;
