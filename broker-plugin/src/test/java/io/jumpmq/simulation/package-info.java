/** Simulations of whole nodes with their network and disks, on one thread, one clock and one seed. */
@NullMarked
package io.jumpmq.simulation;

import org.jspecify.annotations.NullMarked;
