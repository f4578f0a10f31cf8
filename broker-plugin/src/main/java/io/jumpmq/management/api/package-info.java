/**
 * The resources below {@code /api}, and the JSON documents that they return. {@link ApiRoutes} creates the resources
 * and registers their routes.
 *
 * <p>There is one subpackage for each subject. Each may use only those after it:
 *
 * <ul>
 *   <li>{@code problems}: the whole cluster's list of problems
 *   <li>{@code contents}: the messages, keys, tenants and members of a queue
 *   <li>{@code cluster}: the cluster's members, and the placement of queues on them
 *   <li>{@code nodes}: the overview, health checks and operations on one node
 *   <li>{@code exchanges}: exchanges and bindings
 *   <li>{@code rings}: the rings of consistent-hash exchanges
 *   <li>{@code queues}: queues as a whole
 *   <li>{@code status}: what a queue's statistics mean to an operator
 *   <li>{@code connections}: connections, channels and consumers
 *   <li>{@code parameters}: policies, shovels and other parameters
 *   <li>{@code access}: virtual hosts, users and permissions
 *   <li>{@code common}: lists, and requests to other nodes
 * </ul>
 */
@NullMarked
package io.jumpmq.management.api;

import org.jspecify.annotations.NullMarked;
