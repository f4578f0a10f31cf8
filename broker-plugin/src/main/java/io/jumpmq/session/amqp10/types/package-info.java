/** The AMQP 1.0 type system: reads and writes encoded values, and converts them to and from field tables. */
@NullMarked
package io.jumpmq.session.amqp10.types;

import org.jspecify.annotations.NullMarked;
