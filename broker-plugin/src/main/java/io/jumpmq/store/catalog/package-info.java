/** The catalog on disk: a snapshot and a journal of later changes. */
@NullMarked
package io.jumpmq.store.catalog;

import org.jspecify.annotations.NullMarked;
