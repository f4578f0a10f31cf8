@NullMarked
package io.jumpmq.broker.queue.elastic.turns;

import org.jspecify.annotations.NullMarked;
