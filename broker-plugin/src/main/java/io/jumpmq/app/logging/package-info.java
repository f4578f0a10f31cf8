/** Log settings, the text and JSON layouts, and the buffer of recent lines. */
@NullMarked
package io.jumpmq.app.logging;

import org.jspecify.annotations.NullMarked;
