package io.jumpmq.cli;

/** Writes commands that a user can paste into a POSIX shell. */
final class Shell {
    private Shell() {}

    static String quote(String argument) {
        return argument.matches("[\\w@%+=:,./-]+") ? argument : "'" + argument.replace("'", "'\\''") + "'";
    }
}
