package io.jumpmq.broker.queue.delivery;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Delivery;
import org.jspecify.annotations.Nullable;

/**
 * The {@code x-assignment} of a queue with a single active consumer. It rises when the queue's messages go to another consumer, and
 * when a ring has moved keys to the queue, because another worker may have processed the consumer's keys in either case.
 *
 * <p>Each number is reserved singly, when it is needed. So it follows the system clock, and a key that a ring has
 * moved gets a higher number than it had in its old queue.
 */
final class QueueAssignment {
    private static final long NONE = -1;

    private final QueueStorage storage;
    private final QueueOutput output;
    private final AssignmentNumbers numbers;

    // The number, and the consumer and the keys for which it is valid.
    private long number = NONE;
    private @Nullable QueueConsumer receiver;
    private long keysVersion;

    QueueAssignment(QueueStorage storage, QueueOutput output) {
        this.storage = storage;
        this.output = output;
        this.numbers = new AssignmentNumbers(storage, 1, output::wake);
    }

    /** Whether there is a number for the consumer's next delivery. If not, the queue is woken when there is one, or must {@link #reserveFor} one. */
    boolean isReadyFor(QueueConsumer consumer) {
        long version = output.keysVersion();
        if (consumer != receiver || version != keysVersion) {
            expire();
            receiver = consumer;
            keysVersion = version;
            output.wake();
        }
        if (number == NONE && numbers.hasNext()) {
            number = numbers.next();
        }
        return number != NONE;
    }

    /** Whether the consumer waits for its number. */
    boolean delays(QueueConsumer consumer) {
        return number == NONE && consumer == receiver;
    }

    /** Reserves a number for the active consumer, unless it has one. */
    void reserveFor(QueueConsumer active, long nowMillis) {
        if (!isReadyFor(active)) {
            numbers.reserve(nowMillis + storage.times().offsetMillis());
        }
    }

    /** Ends the number. */
    void expire() {
        number = NONE;
        receiver = null;
        numbers.discard();
    }

    /** See {@link Feed#labelled}. A delivery to anyone else, such as a get, ends the number. */
    Delivery addTo(Delivery delivery, @Nullable QueueConsumer consumer) {
        if (number == NONE || consumer != receiver) {
            expire();
            return delivery;
        }
        Message message = delivery.message();
        return delivery.with(message.with(message.header().with(AssignmentNumbers.HEADER, number)));
    }
}
