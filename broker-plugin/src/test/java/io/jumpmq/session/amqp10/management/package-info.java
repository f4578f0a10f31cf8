@NullMarked
package io.jumpmq.session.amqp10.management;

import org.jspecify.annotations.NullMarked;
