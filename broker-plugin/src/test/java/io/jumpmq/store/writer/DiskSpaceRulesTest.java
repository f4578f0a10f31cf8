package io.jumpmq.store.writer;

import static io.jumpmq.store.writer.StoreUnderTest.SEGMENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.log.ReplicaLog;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.store.FlushedMessages;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegmentsTest;
import io.jumpmq.store.messages.SegmentSummary;
import io.jumpmq.store.writer.StoreUnderTest.Log;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tries each cell of the table "Who may use which disk space" in {@code docs/internals/store-format.md}. */
class DiskSpaceRulesTest {
    private static final long QUEUE = 1;
    private static final int MESSAGE = 1_500;

    /** So many messages fill the first segment and half of the second. */
    private static final int BACKLOG = 70;

    /** A message outside the oldest segment, so that its deletion does not lessen the room that compaction needs. */
    private static final long NEWER = BACKLOG - 1;

    /** A message of this size begins the third segment, and leaves less than a third of it. */
    private static final int LARGE = 45_000;

    /** The columns: the space that is left for a write. */
    private enum Space {
        FREE("Free space"),
        BELOW_THE_LIMIT("Below the limit"),
        RESERVE_FILE("Reserve file"),
        IN_FLIGHT("In-flight share"),
        REMAINDER("Remainder"),
        BEHIND_A_MESSAGE("Remainder, while a message waits"),
        ROOM("Compaction's room");

        final String title;

        Space(String title) {
            this.title = title;
        }
    }

    /** The rows. */
    private enum Write {
        PUBLISH("A new publish"),
        SUMMARY("A summary"),
        ACCEPTED_MESSAGE("A message that was already accepted"),
        STATE_RECORD("A state record"),
        PROGRESS("A replica's progress"),
        TABLE("An assignment table"),
        DELETION("A deletion"),
        DELIVERY_COUNT("A delivery count"),
        RANGE_DELETION("A range deletion, as of a purge"),
        SHUTDOWN("The records of a shutdown"),
        COPY("Compaction's copies");

        final String title;

        Write(String title) {
            this.title = title;
        }
    }

    /** The table's header, and then its rows. */
    private static List<List<String>> table() throws IOException {
        return Files.readAllLines(Path.of("../docs/internals/store-format.md")).stream()
                .dropWhile(line -> !line.equals("## Who may use which disk space"))
                .dropWhile(line -> !line.startsWith("| Write |"))
                .takeWhile(line -> line.startsWith("|"))
                .filter(line -> !line.startsWith("|---"))
                .map(line -> Stream.of(line.substring(1, line.length() - 1).split("\\|", -1))
                        .map(String::strip)
                        .toList())
                .toList();
    }

    @Test
    void theTableHasTheRowsAndColumnsThatAreTested() throws IOException {
        List<List<String>> table = table();

        assertThat(table.get(0).stream().skip(1))
                .containsExactlyElementsOf(
                        Stream.of(Space.values()).map(space -> space.title).toList());
        assertThat(table.stream().skip(1).map(row -> row.get(0)))
                .containsExactlyElementsOf(
                        Stream.of(Write.values()).map(write -> write.title).toList());
    }

    @ParameterizedTest
    @EnumSource
    void aWriteUsesOnlyTheSpaceThatTheTableAllows(Write write) throws IOException {
        List<String> row = new ArrayList<>(List.of(write.title));
        for (Space space : Space.values()) {
            row.add(new Node(space).isStored(write) ? "yes" : "no");
        }

        assertThat(table())
                .filteredOn(cells -> cells.get(0).equals(write.title))
                .containsExactly(row);
    }

    /** A store with a backlog, which has just begun its third segment. */
    private static final class Node {
        private final StoreUnderTest store = new StoreUnderTest();
        private final Log queue = store.open(QUEUE);
        private long next;

        /** Uses up all space that comes before this one. */
        Node(Space space) throws IOException {
            boolean isSmallDisk = space.compareTo(Space.IN_FLIGHT) >= 0;
            store.disk.room(isSmallDisk ? 3 * SEGMENT + SEGMENT / 8 : 20 * SEGMENT);
            store.step();
            while (next < BACKLOG) {
                publish(MESSAGE);
            }
            store.settle();
            assertThat(store.isAlarmOn()).isFalse();
            if (space == Space.BELOW_THE_LIMIT) {
                store.messages.limitDisk(store.disk.usableBytes() + 1);
            }
            publish(LARGE);
            store.write();
            if (space == Space.RESERVE_FILE) {
                store.chores.step(); // Prepares the next file, before the second segment's summary is written.
                store.disk.duringCalls(() -> store.disk.room(0));
                store.messages.limitDisk(1);
            }
            store.settle();
            assertThat(queue.confirms).endsWith(next - 1);
            if (space.compareTo(Space.REMAINDER) >= 0) {
                publishUntilAMessageWaits();
                if (space != Space.BEHIND_A_MESSAGE) {
                    queue.call(ReplicaLog::dropDeferred);
                }
            }
            if (space == Space.ROOM) {
                requeueUntilADeliveryCountWaits();
            }
        }

        private void publish(int footprint) {
            queue.publish(next++, footprint);
        }

        private void publishUntilAMessageWaits() throws IOException {
            while (queue.confirms.contains(next - 1)) {
                assertThat(next).isLessThan(3 * BACKLOG);
                publish(MESSAGE);
                store.settle();
            }
        }

        private void requeueUntilADeliveryCountWaits() throws IOException {
            for (int count = 1; requeueAll(count); count++) {
                assertThat(count).isLessThan(100);
            }
        }

        private boolean requeueAll(int count) throws IOException {
            queue.call(log -> LongStream.range(1, BACKLOG).forEach(position -> log.setState(position, count, null)));
            store.settle();
            return queue.flushedMessages().get(BACKLOG - 1).deliveryCount() == count;
        }

        /** Asks for a write, and returns whether it is durable a few seconds later. */
        boolean isStored(Write write) throws IOException {
            long position = next;
            return switch (write) {
                case PUBLISH -> store.messages.congestion() == Congestion.NONE;
                case SUMMARY -> store.disk.list().contains(SegmentSummary.name(2));
                case ACCEPTED_MESSAGE ->
                    has(after(log -> log.append(StoreUnderTest.entry(position, MESSAGE), true)), position);
                case STATE_RECORD -> has(after(log -> log.put(stateRecord(position))), position);
                case PROGRESS ->
                    after(log -> log.saveProgress(1, 1))
                            .index()
                            .progress()
                            .all()
                            .containsKey(QUEUE);
                case TABLE -> {
                    after(log -> log.saveTable(new byte[100]));
                    yield new FlushedMessages(store.disk.flushed()).table(QUEUE) != null;
                }
                case DELETION -> !has(after(log -> log.delete(NEWER)), NEWER);
                case DELIVERY_COUNT -> {
                    after(log -> log.setState(0, 1, null));
                    yield queue.flushedMessages().get(0).deliveryCount() == 1;
                }
                case RANGE_DELETION -> !has(after(log -> log.deleteAll(NEWER, NEWER)), NEWER);
                case SHUTDOWN -> isShutdownRecorded();
                case COPY ->
                    has(after(log -> log.deleteAll(20, position)), 0)
                            && !store.disk.list().contains(Segment.name(1));
            };
        }

        private static boolean has(MessageSegments log, long position) {
            return log.index().contains(QUEUE, position);
        }

        private static Stored stateRecord(long position) {
            Message state = StateFormat.wrap((byte) 3, new byte[Long.BYTES]);
            return new Stored(position, state, Long.MAX_VALUE, 0, null, true, false, null, Stored.STATE);
        }

        private boolean isShutdownRecorded() throws IOException {
            store.messages.stop(Map.of(QUEUE, 7L));
            store.write();
            store.flush();
            return restarted().index().recovered(QUEUE, false).seen() == 7;
        }

        private MessageSegments after(Consumer<ReplicaLog> operation) throws IOException {
            queue.call(operation);
            store.runSeconds(6);
            return restarted();
        }

        /** The log as a start would find it after a power loss. */
        private MessageSegments restarted() throws IOException {
            assertThat(store.failures).isEmpty();
            SimulatedDisk flushed = store.disk.flushed();
            return MessageSegments.open(flushed, MessageSegmentsTest.supply(flushed), SEGMENT);
        }
    }
}
