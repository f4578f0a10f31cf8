/**
 * Tells operators whether an elastic queue keeps up, and why not.
 *
 * <p>{@link Diagnosis} turns measurements into a verdict. The package also has the warnings and listings for operators.
 */
@NullMarked
package io.jumpmq.broker.queue.elastic.diagnosis;

import org.jspecify.annotations.NullMarked;
