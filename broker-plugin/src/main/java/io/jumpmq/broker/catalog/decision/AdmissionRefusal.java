package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** The error for a joining node that is too old for a feature that the cluster uses. */
final class AdmissionRefusal {
    private AdmissionRefusal() {}

    static AmqpException unsupported(Command.AdmitMember command, String feature) {
        return new AmqpException(
                ReplyCode.PRECONDITION_FAILED,
                "node '" + command.member().name() + "' runs version "
                        + command.member().version() + ", which does not support this cluster's " + feature
                        + ": upgrade the node");
    }
}
