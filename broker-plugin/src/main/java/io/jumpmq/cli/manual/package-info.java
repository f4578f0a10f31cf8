/** Renders the help of all commands as man pages. */
@NullMarked
package io.jumpmq.cli.manual;

import org.jspecify.annotations.NullMarked;
