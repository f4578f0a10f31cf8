/**
 * What the connections of both protocols share: their settings, the interface to their socket, and their statistics.
 */
@NullMarked
package io.jumpmq.session;

import org.jspecify.annotations.NullMarked;
