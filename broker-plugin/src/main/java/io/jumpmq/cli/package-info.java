/** The commands of {@code jumpmq}, and their output as text and JSON. */
@NullMarked
package io.jumpmq.cli;

import org.jspecify.annotations.NullMarked;
