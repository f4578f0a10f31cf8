@NullMarked
package io.jumpmq.app.watchdog;

import org.jspecify.annotations.NullMarked;
