package io.jumpmq.cli.common;

/** Writes commands that a user can paste into a POSIX shell. */
public final class Shell {
    private Shell() {}

    public static String quote(String argument) {
        return argument.matches("[\\w@%+=:,./-]+") ? argument : "'" + argument.replace("'", "'\\''") + "'";
    }
}
