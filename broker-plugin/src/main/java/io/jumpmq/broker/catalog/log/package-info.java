/**
 * Orders, decides, records and applies commands on the catalog's loop.
 *
 * <p>The {@link CatalogActor} passes each command to a {@link CatalogLog}. That is
 * {@code store.catalog.LocalCatalogLog} on a single node, {@code cluster.ClusterCatalogLog} in a cluster, and
 * {@code cluster.router.RouterCatalogLog} on a router.
 *
 * <p>Code that needs a later state of the catalog waits for it with {@link CatalogWaits}. A node's catalog may be
 * behind, so {@link CatalogBarrier} catches it up, with one round of consensus, before the node tells a client that an
 * object is gone or that a change has nothing to do.
 */
@NullMarked
package io.jumpmq.broker.catalog.log;

import org.jspecify.annotations.NullMarked;
