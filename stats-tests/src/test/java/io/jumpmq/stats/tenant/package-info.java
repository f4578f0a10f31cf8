/** Drives the real elastic queue in simulated time, to measure how fairly it serves tenants and keys. */
@NullMarked
package io.jumpmq.stats.tenant;

import org.jspecify.annotations.NullMarked;
