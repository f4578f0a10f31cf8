/**
 * Takes a worker's request to the channel or link that holds the delivery, on whichever node that is, and remembers the
 * requests that were refused. Reasons: {@code docs/decisions/0028-delivery-requests.md}.
 */
@NullMarked
package io.jumpmq.broker.request;

import org.jspecify.annotations.NullMarked;
