@NullMarked
package io.jumpmq.broker.queue.elastic;

import org.jspecify.annotations.NullMarked;
