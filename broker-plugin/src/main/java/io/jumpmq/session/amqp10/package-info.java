/**
 * AMQP 1.0: state machines for connections, sessions and links around Proton's engine.
 * A connection's state belongs to its event loop.
 */
@NullMarked
package io.jumpmq.session.amqp10;

import org.jspecify.annotations.NullMarked;
