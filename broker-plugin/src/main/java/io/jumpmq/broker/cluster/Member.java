package io.jumpmq.broker.cluster;

import io.jumpmq.broker.node.NodeId;

/**
 * A node's entry in the cluster's catalog.
 *
 * @param name its unique name
 * @param host where other nodes reach it
 * @param port its cluster port
 * @param version the version of its software
 */
public record Member(NodeId id, String name, String host, int port, String version) {}
