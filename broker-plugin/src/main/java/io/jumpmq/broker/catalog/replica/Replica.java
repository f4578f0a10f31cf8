package io.jumpmq.broker.catalog.replica;

import io.jumpmq.broker.node.NodeId;

/**
 * One node's copy of a queue's messages.
 *
 * @param storeId the key of these messages in that node's store. A replica that is dropped and added again gets another
 *     one
 * @param generation rises whenever the replica may have lost data; what it reported in an earlier generation no longer
 *     counts
 */
public record Replica(NodeId node, long storeId, int generation) {}
