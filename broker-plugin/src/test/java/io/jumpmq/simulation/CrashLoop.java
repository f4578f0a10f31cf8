package io.jumpmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.NaiveQueue.Message;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Checks the end of a {@link QueueStory}, in which one message makes each consumer that processes it close its channel.
 * The queue chooses the order of its trials, so this class checks promises instead of predicting deliveries: from its
 * third delivery on the fatal message is alone, and those trials count as failures unless the queue must repeat them.
 * It is not delivered beyond the delivery limit, and no other message fails or is processed twice. The rules are those
 * of docs/internals/failures.md.
 */
final class CrashLoop {
    /** After this many crashes, the consumers can process the fatal message. */
    private static final int MAX_CRASHES = 5;

    private static final int FREE_CRASHES = 2;

    // How often a trial is repeated if its consumer had finished other messages.
    private static final int REPEATS = 1;
    private static final int REPEATS_AT_LIMIT = 2;
    private static final int REPEATS_AFTER_EQUAL_NUMBERS = 16;

    private final Map<String, Message> unprocessed = new HashMap<>();
    private final Message fatal;
    private final long deliveryLimit;

    /** How many messages the current consumer of each channel has finished. */
    private final Map<Integer, Integer> finishedByChannel = new HashMap<>();

    private int finishedBeforeLastTrial;
    private int crashes;
    private int repeats;

    CrashLoop(List<Message> ready, Message fatal, long deliveryLimit) {
        ready.forEach(message -> unprocessed.put(message.name(), message));
        this.fatal = fatal;
        this.deliveryLimit = deliveryLimit;
    }

    /** Checks a delivery to a consumer that holds these other messages, and returns its message. */
    Message delivered(String name, Collection<Message> others) {
        Message message = Objects.requireNonNull(unprocessed.get(name), () -> name + " is delivered again");
        assertThat((long) message.failures).as("the failures of %s", message).isLessThanOrEqualTo(deliveryLimit);
        if (crashes >= FREE_CRASHES) {
            assertThat(others)
                    .as("the deliveries before %s, with the fatal message %s", message, fatal)
                    .doesNotContain(fatal)
                    .matches(held -> held.isEmpty() || !message.equals(fatal), "leave the fatal message alone");
        }
        return message;
    }

    /** Lets the consumer of a channel process a message, and returns whether it succeeds. */
    boolean process(int channel, Message message) {
        if (message.equals(fatal) && crashes < MAX_CRASHES) {
            crashes++;
            int finished = Objects.requireNonNullElse(finishedByChannel.remove(channel), 0);
            if (hasFoundCause()) {
                endTrial(finished);
            }
            return false;
        }
        finishedByChannel.merge(channel, 1, Integer::sum);
        unprocessed.remove(message.name());
        return true;
    }

    /** Counts a crash in a trial, of a consumer that had finished this many other messages. */
    private void endTrial(int finished) {
        if (repeats < allowedRepeats(finished)) {
            repeats++;
        } else {
            fatal.failures++;
        }
        finishedBeforeLastTrial = finished;
    }

    private int allowedRepeats(int finished) {
        if (finished == 0) {
            return 0;
        } else if (finished == finishedBeforeLastTrial) {
            return REPEATS_AFTER_EQUAL_NUMBERS;
        }
        return fatal.failures == deliveryLimit ? REPEATS_AT_LIMIT : REPEATS;
    }

    boolean hasFoundCause() {
        return crashes > FREE_CRASHES;
    }

    Collection<Message> unprocessed() {
        return unprocessed.values();
    }
}
