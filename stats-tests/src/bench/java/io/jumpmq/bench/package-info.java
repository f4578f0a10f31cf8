/** JMH benchmarks of the ring. They use random keys, so that the branch predictor cannot learn them. */
@NullMarked
package io.jumpmq.bench;

import org.jspecify.annotations.NullMarked;
