/** {@code jumpmq demo}: demonstrates rings and elastic queues on a running broker. */
@NullMarked
package io.jumpmq.cli.demo;

import org.jspecify.annotations.NullMarked;
