package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Destination;

/** A queue or exchange that was deleted, as a ring's history names it. */
public record Gone(boolean isQueue, String name) implements Destination {}
