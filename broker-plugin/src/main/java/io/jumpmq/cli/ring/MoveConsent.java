package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.UsageException;
import java.util.Locale;
import picocli.CommandLine.Option;

/** Whether keys may move. */
final class MoveConsent {
    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean yes;

    @Option(
            names = "--ask-above",
            paramLabel = "PERCENT",
            description = "Ask for confirmation if more than this percentage of the keys would move. Default: 10.")
    private double askAbove = 10;

    /** Asks if it has to; without anybody to ask, it refuses. */
    boolean given(Console console, double share) {
        if (yes || share * 100 <= askAbove) {
            return true;
        }
        String question = String.format(Locale.ROOT, "Move %.1f %% of all keys?", share * 100);
        if (!console.interactive()) {
            throw new UsageException(question + " That is more than " + askAbove
                    + " %, and there is no terminal to confirm it; use --yes or raise --ask-above");
        }
        return console.confirms(question);
    }
}
