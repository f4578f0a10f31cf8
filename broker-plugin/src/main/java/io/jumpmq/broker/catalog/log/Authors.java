package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Author;

/**
 * The author of a command, as a ring's history records it: a user's name, {@link #STARTUP}, {@link #RETIRE_AFTER}, or empty
 * for the broker's other commands.
 */
public final class Authors {
    /** The author of what a node imports at its start. */
    public static final String STARTUP = "(load_definitions)";

    /** The author of an automatic retirement. */
    public static final String RETIRE_AFTER = "x-retire-after";

    private Authors() {}

    public static boolean isUser(String author) {
        return !author.isEmpty() && !author.equals(STARTUP) && !author.equals(RETIRE_AFTER);
    }

    /** The author of the weights that a command sets. */
    public static Author of(String author) {
        return switch (author) {
            case STARTUP -> new Author(Author.Role.FILE, author);
            case RETIRE_AFTER -> new Author(Author.Role.BROKER, author);
            default -> new Author(Author.Role.OPERATOR, author);
        };
    }

    /** Words for a log line, such as " by user 'ann'"; empty for the broker. */
    public static String by(String author) {
        if (isUser(author)) {
            return " by user '" + author + "'";
        }
        return author.equals(STARTUP) ? " in load_definitions" : "";
    }
}
