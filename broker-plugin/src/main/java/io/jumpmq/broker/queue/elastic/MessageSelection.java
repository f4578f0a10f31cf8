package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The messages of one key or one tenant of an elastic queue. The lines that have them may also have others. */
public final class MessageSelection {
    private final Supplier<Stream<MessageLine>> lines;
    private final LongUnaryOperator packedAfter;
    private final Predicate<Message> test;

    /** @param packedAfter as {@link #nextPagedOut}, for the messages that are in no line because their keys are packed */
    MessageSelection(Supplier<Stream<MessageLine>> lines, LongUnaryOperator packedAfter, Predicate<Message> test) {
        this.packedAfter = packedAfter;
        this.lines = lines;
        this.test = test;
    }

    public boolean has(Message message) {
        return test.test(message);
    }

    /** Visits the ready messages in memory, those of each line in order until the visitor returns false. */
    public void visitHeld(Predicate<QueueEntry> visitor) {
        lines.get().forEach(line -> line.visitInMemory(visitor));
    }

    /** A lower bound for the position of the next paged-out message after this one; {@link Long#MAX_VALUE} if there is none. */
    public long nextPagedOut(long position) {
        return lines.get()
                .mapToLong(line -> line.pagedOut().after(position))
                .reduce(packedAfter.applyAsLong(position), Math::min);
    }
}
