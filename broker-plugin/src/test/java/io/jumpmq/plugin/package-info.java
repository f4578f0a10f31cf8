/** Checks that the plugin API stays compatible. */
@NullMarked
package io.jumpmq.plugin;

import org.jspecify.annotations.NullMarked;
