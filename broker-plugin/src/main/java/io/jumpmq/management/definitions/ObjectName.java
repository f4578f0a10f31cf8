package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.management.api.common.Documents;

/** Identifies a queue or an exchange, which need not exist. */
record ObjectName(String vhost, DestinationKind kind, String name) {
    static ObjectName queue(String vhost, String name) {
        return new ObjectName(vhost, DestinationKind.QUEUE, name);
    }

    static ObjectName exchange(String vhost, String name) {
        return new ObjectName(vhost, DestinationKind.EXCHANGE, name);
    }

    /** The destination of a weight. */
    static ObjectName of(String vhost, Command.Weight weight) {
        return new ObjectName(vhost, weight.kind(), weight.destination());
    }

    @Override
    public String toString() {
        return Documents.kind(kind) + " '" + name + "'";
    }
}
