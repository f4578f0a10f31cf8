@NullMarked
package io.jumpmq.broker.queue.delivery;

import org.jspecify.annotations.NullMarked;
