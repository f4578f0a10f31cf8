/**
 * All metadata: virtual hosts, users, policies, exchanges, queues and bindings. A deterministic state machine turns
 * each command into changes, and applies them. Only the catalog's loop writes; any thread may read.
 */
@NullMarked
package io.jumpmq.broker.catalog;

import org.jspecify.annotations.NullMarked;
