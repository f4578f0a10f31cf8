/**
 * The routes that show, preview and change the rings of consistent-hash exchanges, with their waits, drains and
 * retirements. The command line shares the warnings and forecasts.
 */
@NullMarked
package io.jumpmq.management.api.rings;

import org.jspecify.annotations.NullMarked;
