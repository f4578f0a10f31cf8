package io.jumpmq.management.api.rings.document;

/** Identifies one state of a ring. */
public record RingHead(long epoch, String digest, int bucketCount) {}
