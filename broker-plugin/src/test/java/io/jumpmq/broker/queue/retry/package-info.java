@NullMarked
package io.jumpmq.broker.queue.retry;

import org.jspecify.annotations.NullMarked;
