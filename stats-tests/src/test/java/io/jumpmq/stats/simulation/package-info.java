/** The clock, measurements and chart that the simulations of an elastic queue share. */
@NullMarked
package io.jumpmq.stats.simulation;

import org.jspecify.annotations.NullMarked;
