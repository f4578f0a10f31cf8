/** Counters and statistics. Each counter has one writer; any thread may read a recent value. */
@NullMarked
package io.jumpmq.metrics;

import org.jspecify.annotations.NullMarked;
