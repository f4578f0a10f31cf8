/**
 * The parts of a ring's HTTP documents, as records that the API writes and the command line reads. They hold only values, and
 * depend on no other package. A reader ignores unknown fields, because the broker may run a later release.
 */
@NullMarked
package io.jumpmq.management.api.rings.document;

import org.jspecify.annotations.NullMarked;
