package io.jumpmq.broker.queue.stats;

import java.util.List;

/**
 * The tenants that an operator has asked for.
 *
 * @param backlogs the largest backlogs in descending order, and then the other named tenants that the queue knows
 */
public record TenantListing(TenantFigures figures, List<TenantFigures.Backlog> backlogs) {}
