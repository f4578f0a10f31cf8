/**
 * The one reader of text that users save or type: configuration, definitions, ring files, keys, passwords, secrets and
 * PEM. It handles byte order marks, UTF-16, line ends and bytes that are not UTF-8. Stateless; any thread.
 */
@NullMarked
package io.jumpmq.text;

import org.jspecify.annotations.NullMarked;
