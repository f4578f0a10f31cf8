/** What all commands share: the console, exit codes, errors, output formats, tables, polling and input of keys. */
@NullMarked
package io.jumpmq.cli.common;

import org.jspecify.annotations.NullMarked;
