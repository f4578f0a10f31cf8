/**
 * The state machines of AMQP 0-9-1 connections and channels. They receive frames and replies from the broker, and
 * produce frames and requests. A connection and all its channels belong to one loop; this package uses no sockets or
 * threads.
 */
@NullMarked
package io.jumpmq.session.amqp091;

import org.jspecify.annotations.NullMarked;
