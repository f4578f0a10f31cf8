/** Tests of the subcommands of {@code jumpmq ctl}. */
@NullMarked
package io.jumpmq.cli.ctl;

import org.jspecify.annotations.NullMarked;
