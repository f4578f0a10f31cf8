package io.jumpmq.broker.runtime;

/** When a queue that stays idle needs its next review. Any activity brings it into the next one. */
public enum NextReview {
    /** In the next review, because a consumer may hang or fall behind. */
    SOON,
    /** Within {@link #LATER_MILLIS}, because only the age of its messages changes. */
    LATER,
    NEVER;

    /** A message is late after 30 s, and a wait of a minute must have a row in the list of problems. */
    static final long LATER_MILLIS = 20_000;
}
