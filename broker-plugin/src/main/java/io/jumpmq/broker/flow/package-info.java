/** Flow control: the node's memory budget, its alarms, and backpressure on publishers. */
@NullMarked
package io.jumpmq.broker.flow;

import org.jspecify.annotations.NullMarked;
