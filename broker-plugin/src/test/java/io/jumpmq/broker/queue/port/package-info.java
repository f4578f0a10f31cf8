@NullMarked
package io.jumpmq.broker.queue.port;

import org.jspecify.annotations.NullMarked;
