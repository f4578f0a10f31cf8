package io.jumpmq.management.api.rings.document;

/** A sentence for people, with a kind that identifies it for programs. */
public record Warning(String kind, String message) {}
