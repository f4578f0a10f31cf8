/** A seeded simulation of the real gossip core on a lossy network, and the targets that it has to reach. */
@NullMarked
package io.jumpmq.stats.gossip;

import org.jspecify.annotations.NullMarked;
