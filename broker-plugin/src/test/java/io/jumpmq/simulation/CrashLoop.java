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
 * third delivery on the fatal message is alone, only those deliveries count as failures, and no other message fails or
 * is processed twice.
 */
final class CrashLoop {
    /** After this many crashes, the consumers can process the fatal message. */
    private static final int MAX_CRASHES = 5;

    private static final int FREE_CRASHES = 2;

    private final Map<String, Message> unprocessed = new HashMap<>();
    private final Message fatal;
    private int crashes;

    CrashLoop(List<Message> ready, Message fatal) {
        ready.forEach(message -> unprocessed.put(message.name(), message));
        this.fatal = fatal;
    }

    /** Checks a delivery to a consumer that holds these other messages, and returns its message. */
    Message delivered(String name, Collection<Message> others) {
        Message message = Objects.requireNonNull(unprocessed.get(name), () -> name + " is delivered again");
        if (crashes >= FREE_CRASHES) {
            assertThat(others)
                    .as("the deliveries before %s, with the fatal message %s", message, fatal)
                    .doesNotContain(fatal)
                    .matches(held -> held.isEmpty() || !message.equals(fatal), "leave the fatal message alone");
        }
        return message;
    }

    /** Lets a consumer process a message, and returns whether it succeeds. */
    boolean process(Message message) {
        if (message.equals(fatal) && crashes < MAX_CRASHES) {
            crashes++;
            fatal.failures += hasFoundCause() ? 1 : 0;
            return false;
        }
        unprocessed.remove(message.name());
        return true;
    }

    boolean hasFoundCause() {
        return crashes > FREE_CRASHES;
    }

    Collection<Message> unprocessed() {
        return unprocessed.values();
    }
}
