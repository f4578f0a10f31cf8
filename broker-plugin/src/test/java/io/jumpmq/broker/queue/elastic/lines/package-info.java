@NullMarked
package io.jumpmq.broker.queue.elastic.lines;

import org.jspecify.annotations.NullMarked;
