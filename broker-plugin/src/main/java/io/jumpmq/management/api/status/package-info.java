/**
 * Turns a queue's statistics into what operators read: verdicts, explanations and rows of the list of problems. This
 * package has no routes. The queues' documents and the list of problems both use it, so they agree.
 *
 * <p>{@link QueueProblems} derives the rows of one queue, and {@link ProblemScan} those of all queues that a node
 * leads. {@link Problem} builds one row, and {@link ProblemKind} lists the states that need an operator.
 */
@NullMarked
package io.jumpmq.management.api.status;

import org.jspecify.annotations.NullMarked;
