/** The sources and destinations of shovels in other brokers. They use RabbitMQ's Java client. */
@NullMarked
package io.jumpmq.transport.shovel;

import org.jspecify.annotations.NullMarked;
