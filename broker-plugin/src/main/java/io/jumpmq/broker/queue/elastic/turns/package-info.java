/** The one order in which an elastic queue serves its lines: owners, then tenants, then the lines of a tenant. */
@NullMarked
package io.jumpmq.broker.queue.elastic.turns;

import org.jspecify.annotations.NullMarked;
