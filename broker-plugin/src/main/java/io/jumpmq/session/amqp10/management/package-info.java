/** The management node, through which AMQP 1.0 clients declare and delete queues, exchanges and bindings. */
@NullMarked
package io.jumpmq.session.amqp10.management;

import org.jspecify.annotations.NullMarked;
