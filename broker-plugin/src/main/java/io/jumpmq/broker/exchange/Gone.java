package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Destination;

/** A placeholder for a deleted queue or exchange in a ring's history. */
public record Gone(boolean isQueue, String name) implements Destination {}
