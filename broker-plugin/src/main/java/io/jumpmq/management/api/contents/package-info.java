/**
 * The routes that inspect and act on what is inside a queue: its messages, unsettled deliveries, keys, tenants and
 * members.
 */
@NullMarked
package io.jumpmq.management.api.contents;

import org.jspecify.annotations.NullMarked;
