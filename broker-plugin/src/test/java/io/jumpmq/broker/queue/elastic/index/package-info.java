@NullMarked
package io.jumpmq.broker.queue.elastic.index;

import org.jspecify.annotations.NullMarked;
