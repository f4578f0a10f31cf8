/**
 * Keeps a publisher's messages in order while their routes change: on routers for all exchanges, and on nodes for
 * ordered rings. A fence belongs to its publisher's loop. Reasons: {@code docs/decisions/0021-ordered-rings.md}.
 */
@NullMarked
package io.jumpmq.broker.fence;

import org.jspecify.annotations.NullMarked;
