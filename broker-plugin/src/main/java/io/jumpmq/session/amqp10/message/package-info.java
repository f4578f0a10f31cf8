/** The AMQP 1.0 message format: its sections, and the conversion to and from AMQP 0-9-1 properties. */
@NullMarked
package io.jumpmq.session.amqp10.message;

import org.jspecify.annotations.NullMarked;
