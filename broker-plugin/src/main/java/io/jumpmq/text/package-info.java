/**
 * The one reader of text that users save or type: configuration, keys, passwords, secrets and PEM. JSON goes to Jackson
 * as bytes instead. The package also has the wording that messages share. Stateless; any thread.
 */
@NullMarked
package io.jumpmq.text;

import org.jspecify.annotations.NullMarked;
