@NullMarked
package io.jumpmq.broker.queue.tenant;

import org.jspecify.annotations.NullMarked;
