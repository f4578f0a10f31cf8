/** What the packages that own threads show to the watchdog. */
@NullMarked
package io.jumpmq.watch;

import org.jspecify.annotations.NullMarked;
