/** {@code jumpmq perf}: a load generator for any AMQP 0-9-1 or AMQP 1.0 broker. */
@NullMarked
package io.jumpmq.cli.perf;

import org.jspecify.annotations.NullMarked;
