/** The tenants of an elastic queue: their names, the numbers by which the log knows them, and their limits. */
@NullMarked
package io.jumpmq.broker.queue.tenant;

import org.jspecify.annotations.NullMarked;
