/** The routes for the cluster's members and routers, and for the nodes that hold a queue and its replicas. */
@NullMarked
package io.jumpmq.management.api.cluster;

import org.jspecify.annotations.NullMarked;
