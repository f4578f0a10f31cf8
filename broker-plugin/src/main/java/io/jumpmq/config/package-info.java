/**
 * The settings. Each is declared once, and read from files in {@code rabbitmq.conf}'s syntax, the environment and the
 * command line. This package only provides values; it does not act on them.
 */
@NullMarked
package io.jumpmq.config;

import org.jspecify.annotations.NullMarked;
