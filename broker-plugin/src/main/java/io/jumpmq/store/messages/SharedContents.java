package io.jumpmq.store.messages;

import static io.jumpmq.store.format.Records.CONTENTS;
import static io.jumpmq.store.format.Records.NO_CONTENT;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Counts the references to the messages that a fan-out has stored once for all its queues. Such a <i>content</i> has the
 * exchange, key, header and body. It is a message of the hidden queue {@link Records#CONTENTS}, so compaction and summaries
 * treat it like any other. Each queue stores a <i>reference</i> with its own position, expiry and state.
 *
 * <p><b>Rules.</b>
 *
 * <ul>
 *   <li>A content is live while the index has a reference to it. No file holds the count or the content's deletion, because a
 *       start counts again.
 *   <li>A content without references is never used again. A queue that stores the message later writes a new one.
 *   <li>A number is not used again while any record of the log has it, so a reference never finds another message's content.
 *   <li>A content can leave the disk before the deletions of its references are written, as any deleted message can. That lets
 *       consumers drain a full disk. So a start takes a reference without a content for a deleted message.
 * </ul>
 *
 * <p><b>Threads.</b> Only the thread that owns the index uses this class.
 */
final class SharedContents {
    /** A smaller message is stored whole by each queue, which saves the index's memory and a second read. */
    private static final int MIN_BYTES = 4 << 10;

    /** An assertion recounts at most this many references, which bounds its cost. */
    private static final int MAX_RECOUNTED = 2_000;

    private final MessageIndex index;
    private final Quarantine quarantine = new Quarantine();

    /** The number of each message's latest content. Messages are compared by identity, and all queues of a fan-out get the same. */
    private final Map<Message, Long> numbers = new WeakHashMap<>();

    private long lastNumber = NO_CONTENT;
    private long references;

    /** False during recovery, where a content that compaction has copied follows its references. */
    private boolean isCounting;

    @FunctionalInterface
    private interface Visitor {
        void visit(long queue, long position, long content);
    }

    SharedContents(MessageIndex index) {
        this.index = index;
    }

    /** Whether a message is stored as a reference. An annotated one has a header of its own. */
    static boolean isShared(Stored stored) {
        Message message = stored.message();
        return message.sharedBody() != null
                && !stored.annotated()
                && message.bodyBytes() + message.header().encoded().length >= MIN_BYTES;
    }

    /** The contents that are known to be unreadable. */
    Quarantine quarantine() {
        return quarantine;
    }

    /** The number of a message's content; {@link Records#NO_CONTENT} if it has none that is live and readable. */
    long find(Message message) {
        long number = numbers.getOrDefault(message, NO_CONTENT);
        return index.contains(CONTENTS, number) && !quarantine.contains(CONTENTS, number) ? number : NO_CONTENT;
    }

    /** Returns the number for a new content, which the caller appends together with its first reference. */
    long add(Message message) {
        numbers.put(message, ++lastNumber);
        return lastNumber;
    }

    /** Makes an existing message refer to a content, or to none, instead of its previous one. */
    void refer(long queue, long position, long content) {
        lastNumber = Math.max(lastNumber, content);
        if (isCounting && content != NO_CONTENT) {
            count(content, 1); // This comes first, because the previous content may be the same.
        }
        index.of(queue).setContent(position, content);
    }

    /** Notes that a reference is gone, and removes the content with its last one. */
    void release(long content) {
        if (isCounting && count(content, -1) == 0) {
            index.remove(CONTENTS, content);
        }
    }

    private int count(long content, int change) {
        references += change;
        return index.of(CONTENTS).addReferences(content, change);
    }

    /**
     * Ends recovery. It removes the references without a content, and the contents without a reference.
     *
     * @param removed receives each of those references
     */
    void countReferences(Consumer<DamagedMessage> removed) {
        for (long queue : index.queues()) {
            countReferences(queue, removed);
        }
        contents().forEach(content -> {
            lastNumber = Math.max(lastNumber, content);
            if (count(content, 0) == 0) {
                index.remove(CONTENTS, content);
            }
        });
        isCounting = true;
        quarantineReferences();
    }

    private void countReferences(long queue, Consumer<DamagedMessage> removed) {
        QueueIndex messages = index.of(queue);
        LongStream.Builder withoutContent = LongStream.builder();
        messages.visitReferences((position, content) -> {
            if (index.contains(CONTENTS, content)) {
                count(content, 1);
                messages.setBodyBytes(position, index.of(CONTENTS).bodyBytes(content));
            } else {
                withoutContent.add(position);
            }
        });
        withoutContent.build().forEach(position -> {
            long place = messages.place(position);
            String file = Segment.name(place >>> Integer.SIZE);
            removed.accept(new DamagedMessage(queue, position, file, MessageIndex.offset(place)));
            index.remove(queue, position);
        });
    }

    /** The numbers of the live contents. The caller may remove them meanwhile. */
    private LongStream contents() {
        LongStream.Builder found = LongStream.builder();
        index.of(CONTENTS).visit(0, (content, place, size, bodyBytes) -> {
            found.add(content);
            return true;
        });
        return found.build();
    }

    /** Quarantines the messages that refer to the contents that were quarantined since the last call. */
    void quarantineReferences() {
        index.quarantine().addAll(referencesTo(quarantine.news()));
    }

    /** The messages that refer to these contents, each with its content's location. This scans the whole index, which is slow. */
    List<DamagedMessage> referencesTo(List<DamagedMessage> contents) {
        if (contents.isEmpty()) {
            return List.of();
        }
        Map<Long, DamagedMessage> byNumber = new HashMap<>();
        contents.forEach(content -> byNumber.put(content.position(), content));
        List<DamagedMessage> found = new ArrayList<>();
        visitReferences((queue, position, number) -> {
            DamagedMessage content = byNumber.get(number);
            if (content != null) {
                found.add(new DamagedMessage(queue, position, content.file(), content.offset()));
            }
        });
        return found;
    }

    private void visitReferences(Visitor visitor) {
        for (long queue : index.queues()) {
            index.of(queue).visitReferences((position, content) -> visitor.visit(queue, position, content));
        }
    }

    /** Whether a recount finds exactly the live contents, each as often as it is counted. */
    boolean isCountedRight() {
        if (lastNumber == NO_CONTENT || references > MAX_RECOUNTED) {
            return true;
        }
        Map<Long, Integer> found = new HashMap<>();
        visitReferences((queue, position, content) -> found.merge(content, 1, Integer::sum));
        Map<Long, Integer> counted = new HashMap<>();
        contents().forEach(content -> counted.put(content, count(content, 0)));
        return found.equals(counted);
    }
}
