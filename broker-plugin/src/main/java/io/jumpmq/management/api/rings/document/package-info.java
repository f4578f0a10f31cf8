/**
 * The HTTP documents of rings, as records that the API writes and the command line reads, both with {@link
 * io.jumpmq.management.http.JsonRecords}. A component's name and position are those of a released JSON field. Kinds and states are
 * strings, because a later release may have further ones.
 */
@NullMarked
package io.jumpmq.management.api.rings.document;

import org.jspecify.annotations.NullMarked;
