/** Files and directories behind an interface that tests can simulate, the directory lock, and I/O failures. */
@NullMarked
package io.jumpmq.store.disk;

import org.jspecify.annotations.NullMarked;
