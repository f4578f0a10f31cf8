/** Returns dead letters to the queues that they came from. */
@NullMarked
package io.jumpmq.broker.redrive;

import org.jspecify.annotations.NullMarked;
