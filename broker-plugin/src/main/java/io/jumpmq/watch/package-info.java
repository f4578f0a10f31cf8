/** What the packages that own threads share: how they create them, repeat work and log internal errors, and what they show to the watchdog. */
@NullMarked
package io.jumpmq.watch;

import org.jspecify.annotations.NullMarked;
