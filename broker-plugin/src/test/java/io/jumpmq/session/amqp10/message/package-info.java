@NullMarked
package io.jumpmq.session.amqp10.message;

import org.jspecify.annotations.NullMarked;
