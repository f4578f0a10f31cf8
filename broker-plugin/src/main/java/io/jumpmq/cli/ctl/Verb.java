package io.jumpmq.cli.ctl;

import java.util.List;

/**
 * One verb.
 *
 * @param usage describes its arguments
 * @param min the minimum number of arguments
 * @param max the maximum number of arguments
 */
record Verb(String usage, int min, int max, Action action) {
    /** What a verb does. */
    interface Action {
        void run(CtlCommand ctl, List<String> arguments) throws InterruptedException;
    }
}
