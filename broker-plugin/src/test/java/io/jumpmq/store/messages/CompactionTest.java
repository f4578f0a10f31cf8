package io.jumpmq.store.messages;

import static io.jumpmq.store.messages.SmallLog.PER_SEGMENT;
import static io.jumpmq.store.messages.SmallLog.QUEUE;
import static io.jumpmq.store.messages.SmallLog.RECORD;
import static io.jumpmq.store.messages.SmallLog.SEGMENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.broker.runtime.DamagedMessage;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SimulatedDisk.Call;
import io.jumpmq.store.SimulatedDisk.Fault;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.messages.MessageSegments.Slot;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What compaction copies, and when it removes a segment. {@code FloodedDiskTest} has its rules for consumers. */
class CompactionTest {
    private static final int BUCKET = 9;

    private final SmallLog small = new SmallLog();
    private final MessageSegments log = small.log;

    CompactionTest() throws IOException {}

    /** Appends deleted messages up to the start of the sixth segment, which makes any copy worthwhile. */
    private void addDeletedMessages() throws IOException {
        for (long position = 100; log.segments().count() < 6; position++) {
            small.append(position, position + 1);
        }
        log.deleteRange(QUEUE, 100, 200);
        small.flush();
    }

    private void compactAll() throws IOException {
        for (int i = 0; i < 20; i++) {
            Segment obsolete = log.compact(0, 0);
            if (obsolete != null) {
                log.discard(obsolete);
            }
            small.flush();
        }
    }

    /** Fills the current segment with deleted messages. */
    private void beginASegment() throws IOException {
        int segments = log.segments().count();
        for (long position = 300; log.segments().count() == segments; position++) {
            small.append(position, position + 1);
        }
        log.deleteRange(QUEUE, 300, 400);
        small.flush();
    }

    /** Restarts in a new segment, with or without the summary of the segment that has the copies. */
    private SmallLog restart(boolean hasSummaries) throws IOException {
        beginASegment();
        if (hasSummaries) {
            small.writeSummaries();
        }
        return small.restart();
    }

    @Test
    void theSegmentThatIsWrittenToIsNeverRemoved() throws IOException {
        small.flush();

        assertThat(log.compact(0, 0)).isNull();
        assertThat(log.isCompacting()).isFalse();
    }

    /** Four segments are twice eight live messages plus two segments. */
    @ParameterizedTest
    @CsvSource({"8, false", "7, true"})
    void copiesBeginOnceTheLogExceedsTwiceItsLiveDataPlusTwoSegments(int live, boolean isCopied) throws IOException {
        small.append(0, 4 * PER_SEGMENT);
        log.deleteRange(QUEUE, live, 100);

        log.compact(0, 0);

        assertThat(log.isCompacting()).isEqualTo(isCopied);
        assertThat(small.slot(0).segment().number > 1).isEqualTo(isCopied);
    }

    @Test
    void tablesAndProgressCountAsLiveData() throws IOException {
        small.append(0, 4 * PER_SEGMENT - 2);
        log.saveTable(QUEUE, new byte[RECORD - Records.ENVELOPE - Records.TABLE_FIXED - Records.size(3)]);
        log.saveProgress(QUEUE, new Progress(1, 1));
        log.deleteRange(QUEUE, 7, 100);

        log.compact(0, 0);

        assertThat(log.isCompacting()).isFalse();
    }

    /** Thirty segments with 20 deleted messages can free 14,720 bytes. A segment more may be missing. */
    @ParameterizedTest
    @CsvSource({"0, 20, false", "1, 1, false", "1, 20, true", "22912, 20, true", "22913, 20, false"})
    void duringTheAlarmCopiesBeginIfTheyMayEndIt(long missingBytes, int deleted, boolean isCopied) throws IOException {
        small.append(0, 30 * PER_SEGMENT);
        log.deleteRange(QUEUE, 100, 99 + deleted);

        log.compact(missingBytes, 0);

        assertThat(log.isCompacting()).isEqualTo(isCopied);
    }

    @Test
    void copiesThatTheAlarmHasBegunContinueWhileTheyTakeSpaceThemselves() throws IOException {
        small.append(0, 30 * PER_SEGMENT);
        log.deleteRange(QUEUE, 100, 119);
        log.compact(1, 0);
        assertThat(log.segments().all())
                .filteredOn(segment -> segment.capacity() < SEGMENT)
                .as("the segments that gave up their unused end")
                .hasSize(1);
        for (int i = 0; i < 6; i++) {
            small.flush();
            log.compact(100 * SEGMENT, 0);
        }

        assertThat(log.segments().oldest().number).isGreaterThan(2);
    }

    @Test
    void theOriginalsAreRemovedOnlyOnceTheirCopiesAreFlushed() throws IOException {
        small.append(0, 2);
        addDeletedMessages();

        assertThat(log.compact(0, 0)).isNull();
        assertThat(log.isCompacting()).isTrue();
        log.write();
        assertThat(log.compact(0, 0)).isNull();
        assertThat(log.isCompacting()).isFalse();

        small.append(50, 51);
        small.flush();
        assertThat(Objects.requireNonNull(log.compact(0, 0)).number).isOne();
        assertThat(log.isCompacting()).isTrue();
        assertThat(SmallLog.positions(small.restart().log)).containsExactly(0L, 1L, 50L);
    }

    @Test
    void segmentsThatWereEmptiedTogetherAreRemovedWithoutFurtherFlushes() throws IOException {
        addDeletedMessages();
        assertThat(log.compact(0, 0)).isNotNull();

        small.append(0, 1);

        for (long number = 2; number <= 5; number++) {
            assertThat(Objects.requireNonNull(log.compact(0, 0)).number).isEqualTo(number);
        }
    }

    @Test
    void aSegmentThatIsEmptiedLaterWaitsForItsOwnFlush() throws IOException {
        small.append(0, 2 * PER_SEGMENT + 1);
        log.deleteRange(QUEUE, 0, PER_SEGMENT - 1);
        small.flush();
        assertThat(log.compact(0, 0)).isNotNull();

        log.deleteRange(QUEUE, PER_SEGMENT, 2 * PER_SEGMENT - 1);
        log.appendNotes();

        assertThat(log.compact(0, 0)).isNull();
    }

    @Test
    void oneStepCopiesAMegabyteAndTheNextStepContinuesAlthoughTheAlarmHasEnded() throws IOException {
        int segment = 2 << 20;
        SmallLog large = new SmallLog(new SimulatedDisk(), segment);
        large.append(0, 2_500);
        large.log.deleteRange(QUEUE, 1_300, 2_500);
        large.flush();
        Segment oldest = large.log.segments().oldest();

        large.log.compact(1, 0);
        assertThat(oldest.liveBytes()).isEqualTo(1_300 * RECORD - (1 << 20));
        large.log.compact(0, 0);
        assertThat(oldest.liveBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCopyKeepsAllThatARestartNeeds(boolean hasSummaries) throws IOException {
        log.append(QUEUE, SmallLog.stored(0, true, BUCKET));
        log.append(QUEUE, SmallLog.stored(1, false, BUCKET));
        log.returned(QUEUE, 0, 3);
        log.saveTable(QUEUE, new byte[] {4});
        log.saveProgress(QUEUE, new Progress(5, 6));
        small.flush();
        addDeletedMessages();

        compactAll();
        assertThat(log.segments().oldest().number).isEqualTo(6);
        assertThat(SmallLog.positions(log)).containsExactly(0L, 1L);
        SmallLog after = restart(hasSummaries);

        assertThat(SmallLog.positions(after.log)).as("the persistent messages").containsExactly(0L);
        assertThat(DeliveryState.count(after.slot(0).fate())).isEqualTo(3);
        assertThat(after.log.index().of(QUEUE).bucket(0)).isEqualTo(BUCKET);
        assertThat(after.log.index().tables().get(QUEUE)).containsExactly(4);
        assertThat(after.log.index().progress().all()).containsEntry(QUEUE, new Progress(5, 6));
    }

    @Test
    void aRecordThatWasReplacedOrWhoseQueueIsDeletedIsNotCopied() throws IOException {
        log.append(2, SmallLog.stored(0, true, Stored.NO_BUCKET));
        small.append(0, 2);
        addDeletedMessages();
        log.deleteQueue(2);
        small.append(0, 1);
        Slot replacement = small.slot(0);

        compactAll();

        assertThat(small.disk.list()).doesNotContain(Segment.name(1));
        assertThat(small.slot(0)).isEqualTo(replacement);
        assertThat(log.index().liveBytes()).isEqualTo(2 * RECORD);
    }

    @Test
    void aCopyDoesNotBeginWithoutSpaceToFinishIt() throws IOException {
        small.append(0, PER_SEGMENT);
        addDeletedMessages();
        small.spareBytes = 0;

        log.compact(0, 0);

        assertThat(log.segments().oldest().liveBytes()).isEqualTo(PER_SEGMENT * RECORD);
        assertThat(log.isCompacting()).isFalse();
    }

    @Test
    void aCopyThatWaitsForTheNextFileContinuesWithTheSameRecord() throws IOException {
        small.append(0, PER_SEGMENT);
        addDeletedMessages();
        small.isFileReady = false;
        compactAll();
        assertThat(log.segments().oldest().liveBytes()).isEqualTo(RECORD);

        small.isFileReady = true;
        compactAll();

        assertThat(small.disk.list()).doesNotContain(Segment.name(1));
        assertThat(log.index().quarantine().count()).isZero();
    }

    @Test
    void aFailedReadIsRetriedOnceTheLogHasBegunAnotherSegment() throws IOException {
        small.append(0, 2);
        addDeletedMessages();
        small.disk.plan(Call.READ, 0, Fault.ERROR, false);
        compactAll();
        assertThat(small.disk.list()).contains(Segment.name(1));

        beginASegment();
        compactAll();

        assertThat(small.disk.list()).doesNotContain(Segment.name(1));
        assertThat(log.index().quarantine().count()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"0, true", "1, false", "6, true", "6, false"})
    void aCorruptMessageIsQuarantinedAndItsNeighboursAreCopied(long position, boolean hasSummaries) throws IOException {
        for (long next = 0; next < PER_SEGMENT; next++) {
            log.append(QUEUE, SmallLog.stored(next, true, BUCKET));
        }
        addDeletedMessages();
        DamagedMessage damaged = new DamagedMessage(
                QUEUE, position, Segment.name(1), small.slot(position).offset());
        small.damage(small.disk, position);

        compactAll();
        assertThat(small.disk.list()).doesNotContain(Segment.name(1));
        assertThat(log.index().quarantine().messages()).containsExactly(damaged);
        SmallLog after = restart(hasSummaries);

        assertThat(SmallLog.positions(after.log)).hasSize(PER_SEGMENT);
        assertThat(after.log.index().quarantine().messages()).containsExactly(damaged);
        assertThat(after.log.index().of(QUEUE).bucket(position)).isEqualTo(BUCKET);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aQuarantinedMessageStaysQuarantinedWhenItIsCopiedAgain(boolean hasSummaries) throws IOException {
        small.append(0, 1);
        small.flush();
        DamagedMessage damaged =
                new DamagedMessage(QUEUE, 0, Segment.name(1), small.slot(0).offset());
        assertThat(log.quarantine(QUEUE, 0)).isTrue();
        int size = small.slot(0).size();
        addDeletedMessages();

        compactAll();

        assertThat(small.slot(0).size()).isEqualTo(size);
        assertThat(small.disk.list()).doesNotContain(Segment.name(1));
        assertThat(restart(hasSummaries).log.index().quarantine().messages()).containsExactly(damaged);
    }

    @Test
    void aMessageInWhosePlaceAnotherValidRecordStandsIsQuarantined() throws IOException {
        small.append(0, 2);
        addDeletedMessages();
        Slot slot = small.slot(0);
        byte[] other = Records.payload(Records.STOPPED, new byte[RECORD - Records.ENVELOPE - 1]);
        slot.segment().file.write(Records.encode(List.of(other), slot.segment().salt(), slot.offset()), slot.offset());

        compactAll();

        assertThat(small.disk.list()).doesNotContain(Segment.name(1));
        assertThat(log.index().quarantine().positions(QUEUE)).containsExactly(0L);
    }

    @Test
    void aCorruptMessageThatCannotBeCopiedYetKeepsItsSegment() throws IOException {
        small.append(0, PER_SEGMENT);
        addDeletedMessages();
        small.damage(small.disk, PER_SEGMENT - 1);
        small.isFileReady = false;
        compactAll();
        assertThat(small.slot(PER_SEGMENT - 1).isQuarantined()).isTrue();
        assertThat(log.quarantine(QUEUE, PER_SEGMENT - 1)).isFalse();
        assertThat(small.disk.list()).contains(Segment.name(1));

        small.isFileReady = true;
        compactAll();

        assertThat(small.disk.list()).doesNotContain(Segment.name(1));
        assertThat(log.index().quarantine().count()).isOne();
    }

    @Test
    void aMessageWhoseBytesCannotBeReadIsQuarantinedInPlace() throws IOException {
        small.append(0, 2);
        addDeletedMessages();
        small.disk.plan(Call.READ, 0, Fault.ERROR, false);

        assertThat(log.quarantine(QUEUE, 0)).isFalse();
        compactAll();

        assertThat(small.slot(0).isQuarantined()).isTrue();
        assertThat(small.slot(0).segment().number).isOne();
    }

    @Test
    void aDeletedMessageIsNotQuarantined() throws IOException {
        small.append(0, 1);
        log.delete(QUEUE, 0);

        assertThat(log.quarantine(QUEUE, 0)).isTrue();
        assertThat(log.quarantine(2, 0)).isTrue();
        assertThat(log.index().quarantine().count()).isZero();
    }
}
