package io.jumpmq.cli.common;

/** How answers are written. */
public enum Format {
    /** For people. */
    text,
    /** For programs: one JSON document. */
    json
}
