package io.jumpmq.cli.common;

/** The output format. */
public enum Format {
    /** Human-readable text. */
    text,
    /** One JSON document. */
    json
}
