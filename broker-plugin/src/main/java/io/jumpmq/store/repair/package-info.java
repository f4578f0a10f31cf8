/** Checks, dumps and repairs a data directory that no server is using. */
@NullMarked
package io.jumpmq.store.repair;

import org.jspecify.annotations.NullMarked;
