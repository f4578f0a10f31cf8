package io.jumpmq.broker.catalog.log;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** The cluster has no quorum for a catalog change. A retry may succeed; publishing and consuming continue. */
public final class NoQuorumException extends AmqpException {
    private static final long serialVersionUID = 1L;

    private final String why;

    public NoQuorumException(String why) {
        this(why, "try again later");
    }

    private NoQuorumException(String why, String advice) {
        super(ReplyCode.PRECONDITION_FAILED, "cluster metadata cannot be changed now: " + why + "; " + advice);
        this.why = why;
    }

    /** The same refusal with other advice than to try again. */
    public NoQuorumException advising(String advice) {
        return new NoQuorumException(why, advice);
    }
}
