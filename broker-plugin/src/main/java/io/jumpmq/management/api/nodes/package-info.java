/**
 * The overview, the health checks, the feature flags, and the routes for a node's settings, alarms, log and backups.
 */
@NullMarked
package io.jumpmq.management.api.nodes;

import org.jspecify.annotations.NullMarked;
