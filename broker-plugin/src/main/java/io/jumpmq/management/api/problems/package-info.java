/**
 * The list of what needs an operator in the whole cluster, and its history.
 *
 * <p>{@link ProblemResources} merges the rows that each node derives from its queues' statistics with the rows about
 * nodes, replicas, rings and shovels. {@link ProblemHistory} remembers the problems that have ended.
 */
@NullMarked
package io.jumpmq.management.api.problems;

import org.jspecify.annotations.NullMarked;
