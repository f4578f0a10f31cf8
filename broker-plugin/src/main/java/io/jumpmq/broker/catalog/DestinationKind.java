package io.jumpmq.broker.catalog;

import io.jumpmq.plugin.Destination;

/** The kind of a binding's destination. */
public enum DestinationKind {
    QUEUE,
    EXCHANGE;

    /** Returns the kind of a destination, even of a deleted one. */
    public static DestinationKind of(Destination destination) {
        return destination.isQueue() ? QUEUE : EXCHANGE;
    }
}
