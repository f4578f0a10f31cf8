package io.jumpmq.broker.catalog.replica;

import io.jumpmq.broker.node.Incarnation;

/**
 * Where a queue's messages are stored.
 *
 * @param node the node, in the incarnation in which the queue was placed there
 * @param id the key of the messages in that node's store, which changes each time that the queue moves
 */
public record QueueSite(Incarnation node, long id) {}
