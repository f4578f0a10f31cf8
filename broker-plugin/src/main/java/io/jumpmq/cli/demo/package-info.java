/** {@code jumpmq demo}: demonstrates rings and elastic queues on a running broker, or on an embedded one. */
@NullMarked
package io.jumpmq.cli.demo;

import org.jspecify.annotations.NullMarked;
