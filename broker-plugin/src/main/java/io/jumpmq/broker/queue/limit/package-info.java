/** Limits on the rate of deliveries and on the number of unsettled ones. */
@NullMarked
package io.jumpmq.broker.queue.limit;

import org.jspecify.annotations.NullMarked;
