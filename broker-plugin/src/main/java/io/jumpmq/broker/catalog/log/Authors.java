package io.jumpmq.broker.catalog.log;

/** The author of a command, as a ring's history records it: a user's name, {@link #STARTUP}, or empty for the broker. */
public final class Authors {
    /** The author of what a node imports at its start. */
    public static final String STARTUP = "(load_definitions)";

    private Authors() {}

    public static boolean isUser(String author) {
        return !author.isEmpty() && !author.equals(STARTUP);
    }

    /** Words for a log line, such as " by user 'ann'"; empty for the broker. */
    public static String by(String author) {
        if (isUser(author)) {
            return " by user '" + author + "'";
        }
        return author.isEmpty() ? "" : " in load_definitions";
    }
}
