package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

/** A weight that binds do not change. */
public record Pin(@JsonUnwrapped DestinationName name, int weight) {}
