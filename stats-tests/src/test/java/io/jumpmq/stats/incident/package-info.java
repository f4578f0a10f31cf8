/** Drives an elastic queue through crashes, hangs and outages, in simulated time. */
@NullMarked
package io.jumpmq.stats.incident;

import org.jspecify.annotations.NullMarked;
