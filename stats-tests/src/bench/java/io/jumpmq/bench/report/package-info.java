/** Turns the samples of the broker benchmarks into the tables and the charts of BENCHMARKS.md. Needs only the JDK. */
@NullMarked
package io.jumpmq.bench.report;

import org.jspecify.annotations.NullMarked;
