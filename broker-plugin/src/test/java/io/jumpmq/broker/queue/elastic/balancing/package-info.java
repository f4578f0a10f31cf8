@NullMarked
package io.jumpmq.broker.queue.elastic.balancing;

import org.jspecify.annotations.NullMarked;
