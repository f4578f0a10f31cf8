/** Turns a command into changes or an error. It only reads the catalog, and decides alike on every node. */
@NullMarked
package io.jumpmq.broker.catalog.decision;

import org.jspecify.annotations.NullMarked;
