package io.jumpmq.store.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments.Slot;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A fan-out's content is stored once, and lives as long as a queue refers to it. */
class SharedContentsTest {
    private static final int BODY = 4 << 10;

    private final SlotReader reader = new SlotReader(List.of(BasicFormat.INSTANCE));
    private SmallLog small = new SmallLog();
    private MessageSegments log = small.log;

    SharedContentsTest() throws IOException {}

    private static Message message(int seed, int bodyBytes) {
        byte[] body = new byte[bodyBytes];
        new SplittableRandom(seed).nextBytes(body);
        return new Message("events", new byte[8], BasicFormat.INSTANCE.header(MessageProperties.NONE), body);
    }

    private static Stored stored(long position, Message message) {
        return new Stored(position, message, Long.MAX_VALUE, 0, null);
    }

    /** Stores a message in the queues from 1 on. */
    private Message fanOut(long position, int bodyBytes, int queues) throws IOException {
        Message message = message((int) position, bodyBytes).forQueues(queues);
        for (long queue = 1; queue <= queues; queue++) {
            log.append(queue, stored(position, message));
        }
        small.flush();
        return message;
    }

    private void restart(boolean hasSummaries) throws IOException {
        if (hasSummaries) {
            small = small.restart();
            small.writeSummaries();
        }
        small = small.restart();
        log = small.log;
    }

    private Slot slot(long queue, long position) {
        return Objects.requireNonNull(log.index().find(queue, position));
    }

    private SlotReader.Read read(long queue) {
        return reader.read(log.find(queue, 0, Priorities.ALL, Integer.MAX_VALUE, Integer.MAX_VALUE));
    }

    private void assertHas(long queue, Message... messages) {
        assertThat(read(queue).messages())
                .extracting(stored -> Arrays.hashCode(stored.message().body()))
                .isEqualTo(Arrays.stream(messages)
                        .map(message -> Arrays.hashCode(message.body()))
                        .toList());
    }

    /** Writes and deletes other messages until compaction has removed all segments that exist now. */
    private void compactAll() throws IOException {
        long last = Objects.requireNonNull(log.segments().newest()).number;
        for (long position = 0; log.segments().oldest().number <= last; position++) {
            assertThat(position).isLessThan(200);
            log.append(99, SmallLog.stored(position, true, Stored.NO_BUCKET));
            log.delete(99, position);
            compact();
            small.flush();
        }
    }

    private void compact() throws IOException {
        Segment obsolete = log.compact(0, 0);
        if (obsolete != null) {
            log.discard(obsolete);
        }
    }

    private void damage(Slot record) throws IOException {
        SmallLog.flip(small.disk, record.segment().file.name(), record.offset() + record.size() / 2);
    }

    @Test
    void tenQueuesAddLessThanAFifthToTheSmallestSharedBody() throws IOException {
        Message message = fanOut(0, BODY, 10);

        assertThat(log.segments().sum(Segment::end)).isLessThan(BODY * 6 / 5);
        assertHas(10, message);
        assertThat(log.index().queues()).hasSize(10);
    }

    @Test
    void aMessageToOneQueueAndASmallFanOutAreStoredWhole() throws IOException {
        fanOut(0, BODY, 1);
        fanOut(1, BODY / 2, 2);

        assertThat(List.of(slot(1, 0), slot(1, 1), slot(2, 1))).allMatch(slot -> slot.content() == null);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aContentStaysUntilItsLastQueueDeletesTheMessage(boolean hasSummaries) throws IOException {
        Message message = fanOut(0, BODY, 4);
        log.delete(1, 0);
        log.deleteRange(2, 0, 10 * IndexBlock.POSITIONS);
        log.deleteQueue(3);
        compactAll();
        restart(hasSummaries);

        assertHas(4, message);
        assertThat(slot(4, 0).bodyBytes()).isEqualTo(BODY);
        log.delete(4, 0);
        assertThat(log.index().liveBytes()).isZero();
    }

    @Test
    void aQueueThatComesAfterTheLastDeletionWritesTheContentAgain() throws IOException {
        Message message = fanOut(0, BODY, 2);
        log.delete(1, 0);
        log.delete(2, 0);
        compactAll();

        log.append(3, stored(0, message));
        small.flush();

        assertHas(3, message);
    }

    @Test
    void theByteLimitOfALoadCountsTheContents() throws IOException {
        for (int position = 0; position < 5; position++) {
            fanOut(position, BODY, 2);
        }

        assertThat(log.find(2, 0, Priorities.ALL, 100, 3 * BODY)).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void consumersFreeAContentOnADiskThatHasNoRoomForTheirDeletions(boolean hasSummaries) throws IOException {
        Message late = fanOut(1, BODY, 2);
        log.append(1, stored(2, message(2, BODY))); // It begins the next segment.
        log.append(3, stored(0, late));
        log.delete(1, 1);
        log.delete(2, 1);
        small.flush();
        long contentSegment = Objects.requireNonNull(slot(3, 0).content()).segment().number;
        assertThat(slot(3, 0).segment().number).isGreaterThan(contentSegment);

        small.isFileReady = false;
        while (log.appendNotes()) {
            log.returned(1, 2, 1);
        }
        log.delete(3, 0);
        small.flush();
        compact();
        assertThat(log.segments().oldest().number).isGreaterThan(contentSegment);

        restart(hasSummaries);
        assertThat(log.index().contains(3, 0)).isFalse();
        fanOut(5, BODY, 2);
        fanOut(6, BODY, 2);
        restart(hasSummaries);
        assertThat(log.index().contains(3, 0))
                .as("the old reference has found a new content")
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDamagedContentIsQuarantinedInEachOfItsQueuesAndKeptOnce(boolean hasSummaries) throws IOException {
        Message message = fanOut(0, BODY, 3);
        Slot content = Objects.requireNonNull(slot(1, 0).content());
        damage(content);

        log.quarantine(read(1).failed());
        log.append(4, stored(0, message));
        compactAll();
        restart(hasSummaries);

        String file = content.segment().file.name();
        assertThat(log.index().quarantine().messages())
                .containsExactlyInAnyOrder(
                        new DamagedMessage(1, 0, file, content.offset()),
                        new DamagedMessage(2, 0, file, content.offset()),
                        new DamagedMessage(3, 0, file, content.offset()));
        assertThat(read(3).damaged()).hasSize(1);
        assertHas(4, message);
        assertThat(log.index().liveBytes()).isBetween(2L * BODY, 3L * BODY);
    }

    @Test
    void compactionQuarantinesADamagedContentInEachOfItsQueues() throws IOException {
        fanOut(0, BODY, 3);
        damage(Objects.requireNonNull(slot(1, 0).content()));

        compactAll();

        assertThat(log.index().quarantine().count()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDamagedReferenceAffectsOneQueueAndKeepsItsContent(boolean hasSummaries) throws IOException {
        Message message = fanOut(0, BODY, 2);
        damage(slot(1, 0));

        log.quarantine(read(1).failed());
        assertHas(2, message);
        log.delete(2, 0);
        compactAll();
        restart(hasSummaries);

        assertThat(log.index().quarantine().count()).isOne();
        assertThat(log.index().liveBytes()).isGreaterThan(BODY);
        log.delete(1, 0);
        assertThat(log.index().liveBytes()).isZero();
    }

    /** The sizes put the end of the record around the end of the reader's first and second window. */
    @ParameterizedTest
    @ValueSource(ints = {256 << 10, 512 << 10})
    void aRecordAboveTheReadersWindowIsVerifiedInPieces(int recordBytes) throws IOException {
        small = new SmallLog(new SimulatedDisk(), 16 << 20);
        log = small.log;
        int bodyBytes = recordBytes - Records.messageSize(stored(0, message(0, 0)), "events".length());
        Message[] messages = new Message[20];
        for (int position = 0; position < messages.length; position++) {
            messages[position] = fanOut(position, bodyBytes - 5 + position, 1 + position % 2);
        }
        assertHas(1, messages);

        damage(slot(1, 18));
        assertThat(read(1).damaged()).containsExactly(slot(1, 18));
    }
}
