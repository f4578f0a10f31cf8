/** Encodes commands and changes for the journal and for links. A released encoding never changes. */
@NullMarked
package io.jumpmq.broker.catalog.codec;

import org.jspecify.annotations.NullMarked;
