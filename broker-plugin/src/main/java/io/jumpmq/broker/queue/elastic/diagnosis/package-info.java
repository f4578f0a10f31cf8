/** Tells operators whether an elastic queue keeps up, and why not. */
@NullMarked
package io.jumpmq.broker.queue.elastic.diagnosis;

import org.jspecify.annotations.NullMarked;
