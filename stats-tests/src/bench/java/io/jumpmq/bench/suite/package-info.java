/** Starts brokers on Linux and measures them in alternating rounds. {@code benchmarks.sh} compiles and runs it. */
@NullMarked
package io.jumpmq.bench.suite;

import org.jspecify.annotations.NullMarked;
