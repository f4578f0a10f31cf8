package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.HarmQuestion;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.text.Amounts;
import java.util.OptionalDouble;
import java.util.function.Supplier;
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
     *
     * @param again forecasts the change once more, after the user has answered
     */
    boolean given(Console console, double keys, MovedTraffic traffic, Supplier<MovedTraffic> again) {
        if (yes) {
            return true;
        } else if (console.interactive()) {
            boolean isHarmless = !traffic.movesPausedKeys()
                    && traffic.strandedMessages() == 0
                    && Math.max(keys, traffic.share().orElse(0)) * 100 <= askAbove;
            HarmQuestion<MovedTraffic> question = new HarmQuestion<>(
                    now -> question(keys, now),
                    again,
                    MovedTraffic::strandedMessages,
                    now -> now.warnings().strip());
            return isHarmless || question.isConfirmed(console, traffic);
        } else if (traffic.movesPausedKeys()) {
            throw new UsageException("this change may move paused keys, and there is no terminal to confirm that;"
                    + " resume or skip them first, or use --yes");
        } else if (keys * 100 > askAbove) {
            throw new UsageException(question(keys, traffic) + " That is more than " + askAbove
                    + " %, and there is no terminal to confirm it; use --yes or raise --ask-above");
        }
        return true;
    }

    private static String question(double keys, MovedTraffic traffic) {
        String move = "Move " + Amounts.spacedPercent(keys) + " of all keys";
        if (traffic.movesPausedKeys()) {
            return move + ", and leave these pauses behind?";
        } else if (traffic.strandedMessages() > 0) {
            return move + ", and strand " + Amounts.counted(traffic.strandedMessages(), "message") + "?";
        }
        OptionalDouble messages = traffic.share();
        return messages.isEmpty()
                ? move + "?"
                : move + ", with about " + Amounts.spacedPercent(messages.getAsDouble()) + " of the messages?";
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
