/**
 * All metadata: virtual hosts, users, policies, exchanges, queues and bindings. A deterministic state machine turns
 * each command into changes, and applies them. Only the catalog's loop writes; any thread may read.
 *
 * <p>{@link io.jumpmq.broker.catalog.decision.Decisions} turns a {@link Command} into {@link Change}s or an error, and
 * only {@link Catalog#apply} changes the state.
 *
 * <p>The catalog records each weight that an operator sets on a ring as an {@link OperatorWeight}. If that weight is
 * pinned, every bind of the destination gets it. An {@link AuthoredWeight} says who has set a weight, so that a bind which
 * undoes it can be reported.
 *
 * <p>Each {@link VirtualHost} routes messages through its exchanges.
 */
@NullMarked
package io.jumpmq.broker.catalog;

import org.jspecify.annotations.NullMarked;
