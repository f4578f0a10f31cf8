/** The leader of one queue on this node: {@link io.jumpmq.broker.leader.LocalQueue} and its parts. */
@NullMarked
package io.jumpmq.broker.leader;

import org.jspecify.annotations.NullMarked;
