/** The ends of shovels in other brokers, on RabbitMQ's Java client. */
@NullMarked
package io.jumpmq.transport.shovel;

import org.jspecify.annotations.NullMarked;
