@NullMarked
package io.jumpmq.broker.queue.elastic.members;

import org.jspecify.annotations.NullMarked;
