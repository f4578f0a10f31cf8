/** Renders the help of all commands as man pages and as a Markdown reference. */
@NullMarked
package io.jumpmq.cli.manual;

import org.jspecify.annotations.NullMarked;
