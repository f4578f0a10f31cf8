/**
 * The one order in which an elastic queue serves its lines: owners, then tenants, then the lines of a tenant.
 *
 * <p>A tenant's lines at one member form a {@link Lane}. The lanes take turns, and {@link Ranks} orders the lines
 * within each lane.
 */
@NullMarked
package io.jumpmq.broker.queue.elastic.turns;

import org.jspecify.annotations.NullMarked;
