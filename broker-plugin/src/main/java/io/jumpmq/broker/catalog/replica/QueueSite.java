package io.jumpmq.broker.catalog.replica;

import io.jumpmq.broker.node.Incarnation;

/**
 * Where messages of a queue lie.
 *
 * @param node whose they are, as it lived when they came there
 * @param id what that node and its store know them by: another one each time that the queue moves
 */
public record QueueSite(Incarnation node, long id) {}
