/** Notices a node that cannot serve, and takes it out of service or ends it. */
@NullMarked
package io.jumpmq.app.watchdog;

import org.jspecify.annotations.NullMarked;
