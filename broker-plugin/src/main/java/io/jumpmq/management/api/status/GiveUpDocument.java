package io.jumpmq.management.api.status;

import static io.jumpmq.text.Amounts.counted;

import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.GiveUps;
import io.jumpmq.text.Amounts;
import java.util.Locale;

/** What the list of problems and an elastic queue's verdict say about a queue that gives up many of its messages. */
record GiveUpDocument(GiveUps giveUps, QueueSettings settings) implements Explanation {
    private boolean hasDrops() {
        return giveUps.dropped() > 0;
    }

    @Override
    public ProblemKind kind() {
        return hasDrops() ? ProblemKind.DROPPING : ProblemKind.DEAD_LETTERING;
    }

    @Override
    public String summary() {
        boolean isMixed = hasDrops() && giveUps.dropped() < giveUps.messages();
        return String.format(
                Locale.ROOT,
                "The queue has %s %,d of %s, the last at %s, because %s.%s",
                isMixed ? "given up" : hasDrops() ? "dropped" : "dead-lettered",
                giveUps.messages(),
                counted(giveUps.finished(), "message"),
                Amounts.time(giveUps.lastMillis()),
                reason(),
                isMixed ? String.format(Locale.ROOT, " It has dropped %,d of them.", giveUps.dropped()) : "");
    }

    private String reason() {
        if (giveUps.atLimit() == 0) {
            return "consumers rejected them without requeue";
        } else if (giveUps.rejected() == 0) {
            return "they reached the delivery limit";
        }
        return String.format(
                Locale.ROOT,
                "consumers rejected %,d without requeue and %,d reached the delivery limit",
                giveUps.rejected(),
                giveUps.atLimit());
    }

    @Override
    public String advice() {
        return VerdictDocument.sentences(
                "Pause the queue while its consumers fail, and check them and the service behind them.",
                retryAdvice(),
                outageAdvice(),
                deadLetterAdvice());
    }

    private String retryAdvice() {
        if (giveUps.rejected() == 0) {
            return "";
        }
        return settings.elastic() == null
                ? "To retry a failed message, reject it with requeue."
                : "To retry rejected messages, set the policy key on-reject to retry. A new queue can be declared with"
                        + " x-on-reject=retry instead; see docs/elastic/when-jobs-fail.md.";
    }

    private String outageAdvice() {
        boolean isUnprotected =
                settings.elastic() != null && !settings.retry().incidents().probesOutages();
        return giveUps.atLimit() > 0 && isUnprotected
                ? "To keep messages during an outage, set the policy key outage-detection to true."
                : "";
    }

    private String deadLetterAdvice() {
        if (settings.deadLetterExchange() == null) {
            return "To keep the messages that it gives up, set a dead-letter exchange.";
        }
        return hasDrops()
                ? "Check that its dead-letter exchange leads to a queue that has room."
                : "Afterwards, 'jumpmq queues redrive' returns the messages from the dead-letter queue.";
    }
}
