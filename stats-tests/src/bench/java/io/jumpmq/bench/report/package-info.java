/** Turns the samples of the broker benchmarks into the tables and the chart of BENCHMARKS.md. Needs only the JDK. */
@NullMarked
package io.jumpmq.bench.report;

import org.jspecify.annotations.NullMarked;
