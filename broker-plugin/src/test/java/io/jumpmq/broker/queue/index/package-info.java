@NullMarked
package io.jumpmq.broker.queue.index;

import org.jspecify.annotations.NullMarked;
