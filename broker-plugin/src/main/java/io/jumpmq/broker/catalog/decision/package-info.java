/** Turns a command into changes or an error. It only reads the catalog, and gives the same result on every node. */
@NullMarked
package io.jumpmq.broker.catalog.decision;

import org.jspecify.annotations.NullMarked;
