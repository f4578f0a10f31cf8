package io.jumpmq.broker.catalog;

/**
 * Who has set a weight on a ring.
 *
 * @param name as a ring's history shows it; empty if it is unknown
 */
public record Author(Role role, String name) {
    /** An operator whose name is not recorded. */
    public static final Author OPERATOR = new Author(Role.OPERATOR, "");

    /** A definitions file. The catalog adds the name of the user who imports it. */
    public static final Author FILE = new Author(Role.FILE, "");

    /** The kinds of author. Their names are stored. */
    public enum Role {
        /** A user who sets weights, restores a ring, or drains or retires a queue. */
        OPERATOR,
        /** A definitions file, which a user or a node's start imports. */
        FILE,
        /** The broker, which retires a queue that has had no consumer. */
        BROKER
    }
}
