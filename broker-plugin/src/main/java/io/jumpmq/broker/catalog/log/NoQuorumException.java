package io.jumpmq.broker.catalog.log;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** The cluster has no quorum for a catalog change. A retry may succeed; publishing and consuming continue. */
public final class NoQuorumException extends AmqpException {
    private static final long serialVersionUID = 1L;

    public NoQuorumException(String why) {
        super(ReplyCode.PRECONDITION_FAILED, "cluster metadata cannot be changed now: " + why + "; try again later");
    }
}
