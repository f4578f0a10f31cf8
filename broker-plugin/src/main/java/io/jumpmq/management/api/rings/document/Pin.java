package io.jumpmq.management.api.rings.document;

import io.jumpmq.management.http.Inline;

/** A weight that binds do not change. */
public record Pin(@Inline DestinationName name, int weight) {}
