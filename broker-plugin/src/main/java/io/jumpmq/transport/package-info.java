/** Netty's sockets, event loops and TLS. This package passes bytes to and from the sessions, and knows no AMQP. */
@NullMarked
package io.jumpmq.transport;

import org.jspecify.annotations.NullMarked;
