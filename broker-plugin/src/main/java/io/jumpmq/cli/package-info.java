/** The root command of {@code jumpmq}, and its cluster, store and plugin commands. */
@NullMarked
package io.jumpmq.cli;

import org.jspecify.annotations.NullMarked;
