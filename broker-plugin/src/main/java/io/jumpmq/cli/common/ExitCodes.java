package io.jumpmq.cli.common;

/** The exit codes that {@code jumpmq --help} lists. */
public final class ExitCodes {
    public static final int OK = 0;

    /** The command's check failed, or the user did not confirm the action. */
    public static final int NO = 1;

    /** Invalid usage or input. */
    public static final int USAGE = 2;

    /** The broker is unreachable or refused the request. */
    public static final int REFUSED = 3;

    public static final int INTERNAL_ERROR = 70;

    private ExitCodes() {}
}
