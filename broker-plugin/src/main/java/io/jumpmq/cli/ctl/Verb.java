package io.jumpmq.cli.ctl;

import java.util.List;

/**
 * One verb.
 *
 * @param usage its arguments, in words
 * @param min how many arguments it takes at least
 * @param max how many at most
 */
record Verb(String usage, int min, int max, Action action) {
    /** What a verb does. */
    interface Action {
        void run(CtlCommand ctl, List<String> arguments) throws InterruptedException;
    }
}
