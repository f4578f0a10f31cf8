/** The elastic queue: buckets of keys, the members that own them, and the hand-over between members. */
@NullMarked
package io.jumpmq.broker.queue.elastic;

import org.jspecify.annotations.NullMarked;
