/**
 * The codec of AMQP 0-9-1 and RabbitMQ's extensions: frames, methods and content properties. It keeps no protocol
 * state.
 */
@NullMarked
package io.jumpmq.amqp;

import org.jspecify.annotations.NullMarked;
