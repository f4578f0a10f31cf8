package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.text.Amounts;
import picocli.CommandLine.Option;

/** Asks the user to confirm a change that moves many keys. */
final class MoveConsent {
    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean yes;

    @Option(
            names = "--ask-above",
            paramLabel = "PERCENT",
            description = "Ask for confirmation if more than this percentage of the keys or messages would move."
                    + " Default: 10.")
    private double askAbove = 10;

    /**
     * Returns whether the change may proceed, and asks the user if it moves a larger share of keys or of messages than
     * {@code --ask-above}, or strands messages. Without a terminal it throws instead of asking, and only the share of keys counts, so that a
     * script's result does not depend on the current traffic. Moving a key that an operator has paused
     * always needs confirmation. {@code --yes} confirms everything.
     */
    boolean given(Console console, double keys, MovedTraffic traffic) {
        double messages = traffic.share().orElse(0);
        double share = console.interactive() ? Math.max(keys, messages) : keys;
        if (yes) {
            return true;
        } else if (traffic.movesPausedKeys() && !console.interactive()) {
            throw new UsageException("this change may move paused keys, and there is no terminal to confirm that;"
                    + " resume or skip them first, or use --yes");
        } else if (traffic.movesPausedKeys()) {
            return console.confirms(
                    "Move " + Amounts.spacedPercent(keys) + " of all keys, and leave these pauses behind?");
        } else if (traffic.strandedMessages() > 0 && console.interactive()) {
            return console.confirms("Move " + Amounts.spacedPercent(keys) + " of all keys, and strand "
                    + Amounts.counted(traffic.strandedMessages(), "message") + "?");
        } else if (share * 100 <= askAbove) {
            return true;
        }
        String question = "Move " + Amounts.spacedPercent(keys) + " of all keys"
                + (traffic.share().isEmpty()
                        ? "?"
                        : ", with about " + Amounts.spacedPercent(messages) + " of the messages?");
        if (!console.interactive()) {
            throw new UsageException(question + " That is more than " + askAbove
                    + " %, and there is no terminal to confirm it; use --yes or raise --ask-above");
        }
        return console.confirms(question);
    }

    /**
     * Asks the user this question, however few keys move, unless {@code --yes} was given. Throws if there is no
     * terminal to ask on.
     */
    boolean given(Console console, String question) {
        if (!yes && !console.interactive()) {
            throw new UsageException(question + " There is no terminal to confirm it; use --yes");
        }
        return yes || console.confirms(question);
    }
}
