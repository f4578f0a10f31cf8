/**
 * Sends dead letters and due messages to other queues, and retries until these confirm them.
 *
 * <p>{@link DeadLettering} publishes dead messages while it has credit with their targets; the other dead messages wait
 * in a sequence that can be paged out. {@link Forwarding} keeps a backlog of retries for each target.
 */
@NullMarked
package io.jumpmq.broker.queue.forward;

import org.jspecify.annotations.NullMarked;
