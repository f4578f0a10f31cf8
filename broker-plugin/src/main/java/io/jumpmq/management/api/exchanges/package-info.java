/** The routes for exchanges and bindings. */
@NullMarked
package io.jumpmq.management.api.exchanges;

import org.jspecify.annotations.NullMarked;
