/** Loads exchange types from plugin jars, each in its own class loader. */
@NullMarked
package io.jumpmq.app.plugins;

import org.jspecify.annotations.NullMarked;
