@NullMarked
package io.jumpmq.broker.queue.elastic.paging;

import org.jspecify.annotations.NullMarked;
