@NullMarked
package io.jumpmq.broker.queue.limit;

import org.jspecify.annotations.NullMarked;
