/**
 * Routers: brokers without a store and without a vote, which follow the catalog and forward messages to the nodes.
 *
 * <table>
 *   <caption>The two sides</caption>
 *   <tr><th>job<th>on a node<th>on a router
 *   <tr><td>assembly<td>{@code RouterHost}<td>{@code RouterNode}
 *   <tr><td>the catalog's changes<td>{@code CatalogFeed}<td>{@code CatalogFollower}
 *   <tr><td>commands, snapshots and progress<td>{@code UplinkHost}<td>{@code Uplink}, {@code RouterCatalogLog}
 *   <tr><td>publishes by an old route<td>{@code cluster.queue.RouteCheck}<td>{@code broker.fence.RouteFence}
 * </table>
 *
 * <p>Both run a {@code GossipEndpoint}. Everything belongs to the catalog's loop unless it says otherwise.
 */
@NullMarked
package io.jumpmq.cluster.router;

import org.jspecify.annotations.NullMarked;
