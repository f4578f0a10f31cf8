/**
 * What the resources of all subjects share: RabbitMQ's list parameters, basic documents, and requests to other nodes.
 *
 * <p>In a cluster, any node accepts any request. {@link ScatterGather} asks all nodes and merges their responses, and
 * {@link LeaderRequests} carries a request about one queue to that queue's leader.
 */
@NullMarked
package io.jumpmq.management.api.common;

import org.jspecify.annotations.NullMarked;
