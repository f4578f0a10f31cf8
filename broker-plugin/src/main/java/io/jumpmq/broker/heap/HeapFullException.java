package io.jumpmq.broker.heap;

import io.jumpmq.value.LimitException;
import io.jumpmq.value.ReplyCode;

/** Thrown when the heap has no room for a new object. */
public final class HeapFullException extends LimitException {
    private static final long serialVersionUID = 1L;

    HeapFullException(ReplyCode reply, String text) {
        super(reply, text);
    }
}
