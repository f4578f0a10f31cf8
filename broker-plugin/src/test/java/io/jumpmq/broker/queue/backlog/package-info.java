@NullMarked
package io.jumpmq.broker.queue.backlog;

import org.jspecify.annotations.NullMarked;
