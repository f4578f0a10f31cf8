@NullMarked
package io.jumpmq.broker.queue.forward;

import org.jspecify.annotations.NullMarked;
