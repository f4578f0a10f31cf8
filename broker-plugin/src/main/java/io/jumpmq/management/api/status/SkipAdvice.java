package io.jumpmq.management.api.status;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.stats.HungMessage;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.common.Sequences;
import java.util.HexFormat;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The only advice that skips a message. The broker cannot tell a hang from a long job, so the message may be healthy. A row therefore
 * has the command only if the queue has a dead-letter exchange, which keeps the message.
 */
final class SkipAdvice {
    private static final String KEEP_A_COPY =
            "A skip would drop the message, because the queue has no dead-letter exchange. To keep a copy, first declare a queue for"
                    + " dead letters, and set x-dead-letter-exchange and x-dead-letter-routing-key with 'jumpmq queues change'.";

    private SkipAdvice() {}

    /** For a key that the queue has paused, or whose message crashes consumers. */
    static String ofBadMessage(QueueRecord queue) {
        return keepsSkipped(queue)
                ? "If a message itself is bad, skip it: its dead letter keeps a copy."
                : KEEP_A_COPY + " Then you can skip a message that is bad.";
    }

    /**
     * Completes the row of a message whose redelivery has lasted as long as its queue allows.
     *
     * @param innocent the explanation by which nothing is wrong, or an empty text
     * @param showsKeys whether the user may read the queue
     */
    static Map<String, @Nullable Object> complete(
            Problem problem, String innocent, QueueRecord queue, HungMessage message, boolean showsKeys) {
        String finding =
                VerdictDocument.sentences(innocent, "A redelivered message hangs, so another restart would not help.");
        NextCommand listing = new NextCommand("queues stuck", queue.vhost(), queue.name()).needing(Needs.READ_QUEUE);
        if (!keepsSkipped(queue)) {
            return problem.next(finding + " " + KEEP_A_COPY + " This row then has the next step.", listing);
        }
        String advice = finding
                + " If the consumer's service works, skip that message: its dead letter keeps a copy, and the later messages of its key"
                + " run without it. The consumer then needs a restart, because a skip does not interrupt its handler.";
        if (!showsKeys) {
            return problem.next(advice, listing);
        }
        String hex = HexFormat.of().formatHex(message.key());
        String text = KeyFields.text(message.key());
        String sequence = Sequences.of(queue, message.position());
        // The command names the message, so that a repeat takes no other one.
        NextCommand skip = new NextCommand("queues skip", queue.vhost(), queue.name(), text == null ? hex : text)
                .with("--sequence", sequence)
                .needing(Needs.CHANGE_QUEUE);
        return problem.with(Problem.SKIP, Map.of("hex", hex, "sequence", sequence))
                .with(Problem.MAY_BE_HEALTHY, !innocent.isEmpty())
                .next(advice, text == null ? skip.with("--hex") : skip);
    }

    private static boolean keepsSkipped(QueueRecord queue) {
        return queue.settings().deadLetterExchange() != null;
    }
}
