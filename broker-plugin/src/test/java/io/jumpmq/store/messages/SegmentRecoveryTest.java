package io.jumpmq.store.messages;

import static io.jumpmq.store.messages.SmallLog.PER_SEGMENT;
import static io.jumpmq.store.messages.SmallLog.QUEUE;
import static io.jumpmq.store.messages.SmallLog.RECORD;
import static io.jumpmq.store.messages.SmallLog.SECRET;
import static io.jumpmq.store.messages.SmallLog.SEGMENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.format.LogSecret;
import io.jumpmq.store.format.Manifest;
import io.jumpmq.store.format.Records;
import io.jumpmq.store.format.Segment;
import io.jumpmq.store.format.Watermark;
import io.jumpmq.store.messages.MessageSegments.Commit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What recovery finds in a log of three flushed segments, after each kind of crash and damage. */
class SegmentRecoveryTest {
    private static final int MESSAGES = 2 * PER_SEGMENT + 3;

    /** The offset of a segment's first message. */
    private static final int FIRST = Segment.HEAD_BYTES + Records.size(2);

    private static final int FULL_END = FIRST + PER_SEGMENT * RECORD;
    private static final int LAST_END = FIRST + 3 * RECORD;
    private static final String FIRST_FILE = Segment.name(1);
    private static final String MIDDLE_FILE = Segment.name(2);
    private static final String LAST_FILE = Segment.name(3);

    private final SmallLog small = new SmallLog();
    private final List<String> damage = new ArrayList<>();
    private SimulatedDisk disk;

    SegmentRecoveryTest() throws IOException {
        small.append(0, MESSAGES);
        small.flush();
        disk = small.disk.kill();
    }

    private SegmentRecovery read() throws IOException {
        int changes = disk.changes();
        SegmentRecovery found = SegmentRecovery.read(
                disk, small, SEGMENT, (file, offset, what) -> damage.add(file + " " + offset + ": " + what));
        assertThat(disk.changes()).as("changes by reading").isEqualTo(changes);
        return found;
    }

    private List<Long> positions() throws IOException {
        return SmallLog.positions(read().log());
    }

    private void write(String name, long offset, byte[] payload) throws IOException {
        try (Disk.File file = disk.open(name)) {
            file.write(Records.encode(List.of(payload), Segment.salt(Segment.number(name), SECRET), offset), offset);
        }
    }

    @Test
    void anIntactLogIsFoundWithItsEnds() throws IOException {
        SegmentRecovery found = read();

        assertThat(damage).isEmpty();
        assertThat(found.isNew()).isFalse();
        assertThat(found.flushed()).isEqualTo(new Watermark(3, LAST_END));
        assertThat(SmallLog.positions(found.log())).hasSize(MESSAGES);
        assertThat(found.log().segments().all().stream().map(segment -> (int) segment.end()))
                .containsExactly(FULL_END, FULL_END, LAST_END);
    }

    @Test
    void aNewLogGetsItsFirstFilesOnlyWhenItIsSettled() throws IOException {
        disk = new SimulatedDisk();
        SegmentRecovery found = read();
        found.freeSpace();
        assertThat(found.isNew()).isTrue();
        assertThat(disk.list()).isEmpty();

        found.settle();

        assertThat(Manifest.read(disk)).isEqualTo(Manifest.EMPTY);
        assertThat(Watermark.read(disk)).isEqualTo(Watermark.NOTHING);
    }

    @Test
    void aLogOfFormatVersion1GetsAManifestOnlyWhenItIsSettled() throws IOException {
        disk = new SimulatedDisk();
        for (long number = 4; number <= 5; number++) {
            ByteBuffer content = Segment.content(number, List.of(Records.payload(Records.START, 4, FIRST)));
            content.putInt(8, 1).putInt(20, Records.checksum(content.duplicate().position(20)));
            disk.create(Segment.name(number), SEGMENT, content).close();
        }
        SegmentRecovery found = read();
        found.freeSpace();
        assertThat(damage).isEmpty();
        assertThat(disk.content(Segment.name(5))).hasSize(SEGMENT);

        found.settle();

        assertThat(Manifest.read(disk)).isEqualTo(new Manifest(4, 5, 0));
        assertThat(disk.content(Segment.name(5))).hasSize(FIRST);
        assertThat(found.secret(() -> 9)).isEqualTo(9);
        assertThat(LogSecret.read(disk)).isEqualTo(new LogSecret(9, 6));
    }

    @Test
    void aStoredSecretIsUsedAndNotWrittenAgain() throws IOException {
        SegmentRecovery found = read();
        int changes = disk.changes();

        assertThat(found.secret(() -> 9)).isEqualTo(SECRET);
        assertThat(disk.changes()).isEqualTo(changes);
    }

    @Test
    void withoutAManifestAllSegmentsAreStillRead() throws IOException {
        disk.delete(Manifest.NAME);

        assertThat(positions()).hasSize(MESSAGES);
        assertThat(damage).containsExactly("manifest 0: the manifest is missing, but data files exist");
    }

    @ParameterizedTest
    @ValueSource(strings = {Manifest.NAME, Watermark.NAME})
    void withACorruptManifestOrWatermarkAllSegmentsAreStillRead(String name) throws IOException {
        disk.replace(name, ByteBuffer.allocate(1));

        assertThat(positions()).hasSize(MESSAGES);
        assertThat(damage).containsExactly(name + " 0: both of its slots are corrupt");
    }

    @Test
    void aFlushedSegmentThatTheManifestLacksIsStillRead() throws IOException {
        new Manifest(1, 2, 0).create(disk);

        assertThat(positions()).hasSize(MESSAGES);
        assertThat(damage).containsExactly("manifest 0: its last segment is 2, but segment 3 was flushed");
    }

    @ParameterizedTest
    @CsvSource({"1, " + PER_SEGMENT, "2, " + PER_SEGMENT, "3, 3"})
    void aMissingSegmentIsReportedWithItsEnd(long number, int lost) throws IOException {
        disk.delete(Segment.name(number));

        assertThat(positions()).hasSize(MESSAGES - lost);
        assertThat(damage)
                .containsExactly(Segment.name(number) + " 0: the file is missing; it held data from offset 0 to "
                        + (FIRST + lost * RECORD));
    }

    @Test
    void onlyTheLastSegmentMayBeMissingIfNothingIsKnownToBeFlushed() throws IOException {
        Watermark.NOTHING.create(disk);
        disk.delete(MIDDLE_FILE);
        disk.delete(LAST_FILE);

        assertThat(positions()).hasSize(PER_SEGMENT);
        assertThat(damage).containsExactly(MIDDLE_FILE + " 0: the file is missing; it held data from offset 0 to 0");
    }

    @Test
    void freeingSpaceDeletesAllThatHoldsNoRecord() throws IOException {
        small.writeSummaries();
        disk = small.disk.kill();
        new Manifest(2, 4, 0).create(disk);
        disk.create(Segment.name(4), SEGMENT, Segment.head(4)).close();
        for (String name : List.of("reserve", "reserve.2", "reserve.compaction", Segment.name(5), "recycled")) {
            disk.create(name, SEGMENT, ByteBuffer.allocate(0)).close();
        }
        disk.recycle("recycled", Segment.name(6));
        disk.room(-disk.content(SegmentSummary.name(1)).length);

        read().freeSpace();

        assertThat(damage).isEmpty();
        assertThat(disk.list())
                .containsExactly(MIDDLE_FILE, SegmentSummary.name(2), LAST_FILE, "flushed", "manifest", "secret");
        assertThat(disk.usableBytes()).isEqualTo(8 * SEGMENT - LAST_END);
    }

    @Test
    void aManifestThatIsOnlyInTheCacheIsFlushedBeforeAFileIsDeleted() throws IOException {
        Manifest manifest = new Manifest(2, 3, 0);
        try (Disk.File file = disk.open(Manifest.NAME)) {
            file.write(manifest.content(), 0);
        }

        read().freeSpace();

        assertThat(Manifest.read(disk.flushed())).isEqualTo(manifest);
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3})
    void aCorruptFirstRecordOfAFlushedSegmentIsDamage(long number) throws IOException {
        SmallLog.flip(disk, Segment.name(number), FIRST - Records.ALIGNMENT);

        assertThat(positions()).hasSize(MESSAGES);
        assertThat(damage).contains(Segment.name(number) + " 32: its first record is corrupt");
    }

    @Test
    void aCorruptHeaderIsDamage() throws IOException {
        SmallLog.flip(disk, MIDDLE_FILE, 0);

        assertThat(positions()).hasSize(MESSAGES);
        assertThat(damage).containsExactly(MIDDLE_FILE + " 0: the file header is invalid");
    }

    @ParameterizedTest
    @CsvSource({"7, 64", "1, 31"})
    void aStartRecordThatDoesNotDescribeThePreviousSegmentIsDamage(long previous, long end) throws IOException {
        write(MIDDLE_FILE, Segment.HEAD_BYTES, Records.payload(Records.START, previous, end));

        assertThat(positions()).hasSize(MESSAGES);
        assertThat(damage)
                .containsExactly(MIDDLE_FILE + " 32: invalid start record: it says that segment " + previous
                        + " ends at offset " + end);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aSealedSegmentMayLoseOnlyItsUnusedEnd(int lost) throws IOException {
        int size = FULL_END - lost * RECORD;
        try (Disk.File file = disk.open(FIRST_FILE)) {
            file.truncate(size);
        }

        assertThat(positions()).hasSize(MESSAGES - lost);
        assertThat(damage)
                .hasSize(lost)
                .allMatch(line -> line.endsWith("truncated; data is missing from offset " + size + " to " + FULL_END));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, PER_SEGMENT - 1, MESSAGES - 2, MESSAGES - 1})
    void aCorruptFlushedRecordIsReportedAndTheOthersAreRead(long position) throws IOException {
        small.damage(disk, position);

        assertThat(positions()).hasSize(MESSAGES - 1).doesNotContain(position);
        assertThat(damage).containsExactly(corruptionOf(position));
    }

    private String corruptionOf(long position) {
        long from = small.slot(position).offset();
        return small.slot(position).segment() + " " + from + ": corrupt or missing records from offset " + from + " to "
                + (from + RECORD) + ", in flushed data";
    }

    @Test
    void aCorruptRecordBeyondTheWatermarkIsDamageIfALaterRecordSaysThatItWasFlushed() throws IOException {
        small.flush(); // Writes that record.
        disk = small.disk.kill();
        new Watermark(2, FULL_END).create(disk);
        small.damage(disk, MESSAGES - 2);

        assertThat(positions()).hasSize(MESSAGES - 1);
        assertThat(damage).containsExactly(corruptionOf(MESSAGES - 2));
    }

    @Test
    void aTornWriteIsCutOffWithAllThatFollowsIt() throws IOException {
        small.append(MESSAGES, MESSAGES + 3);
        small.log.write();
        disk = small.disk.kill();
        small.damage(disk, MESSAGES + 1);

        SegmentRecovery found = read();
        found.settle();

        assertThat(damage).isEmpty();
        assertThat(SmallLog.positions(found.log())).hasSize(MESSAGES + 1);
        assertThat(disk.content(LAST_FILE)).hasSize(LAST_END + RECORD);
    }

    /** Leaves two messages in the page cache, where a failed flush has marked them as clean. */
    private void failAFlush() throws IOException {
        small.append(MESSAGES, MESSAGES + 2);
        Commit commit = Objects.requireNonNull(small.log.write());
        small.disk.failOneFlush(0);
        assertThatThrownBy(commit::flush).isInstanceOf(IOException.class);
        disk = small.disk.kill();
    }

    @Test
    void onlyTheRecordsBeyondTheWatermarkAreWrittenAgain() throws IOException {
        failAFlush();

        read().settle();

        assertThat(disk.writtenBytes()).isEqualTo(2 * RECORD + Records.size(2));
        disk = disk.flushed();
        assertThat(positions()).hasSize(MESSAGES + 2);
    }

    @Test
    void aTailOfMoreThanAMebibyteIsWrittenAgainUpToItsEnd() throws IOException {
        int messages = 1_500;
        SmallLog large = new SmallLog(new SimulatedDisk(), 4 << 20);
        large.append(0, 1);
        large.flush();
        large.append(1, messages);
        Commit commit = Objects.requireNonNull(large.log.write());
        large.disk.failOneFlush(0);
        assertThatThrownBy(commit::flush).isInstanceOf(IOException.class);
        disk = large.disk.kill();

        read().settle();

        assertThat(disk.writtenBytes()).isEqualTo((messages - 1L) * RECORD + Records.size(2));
        disk = disk.flushed();
        assertThat(positions()).hasSize(messages);
        assertThat(damage).isEmpty();
    }

    @Test
    void aRecordThatChangesBeforeItIsWrittenAgainFailsTheStart() throws IOException {
        failAFlush();
        SegmentRecovery found = read();
        small.damage(disk, MESSAGES + 1);

        assertThatThrownBy(found::settle).hasMessageContaining("changed at offset " + (LAST_END + RECORD));
    }

    @Test
    void onlySegmentsWithoutAValidSummaryAreReadAndGetANewOne() throws IOException {
        small.writeSummaries();
        disk = small.disk.kill();
        SmallLog.flip(disk, SegmentSummary.name(2), 0);

        SegmentRecovery found = read();
        found.settle();

        SegmentTable segments = found.log().segments();
        assertThat(damage).isEmpty();
        assertThat(SmallLog.positions(found.log())).hasSize(MESSAGES);
        assertThat(segments.all().stream().map(found::wasRead)).containsExactly(false, true, true);
        assertThat(Objects.requireNonNull(segments.nextSealed()).number).isEqualTo(2);
    }

    @Test
    void aSummaryThatEndsWithinAnEntryIsDamage() throws IOException {
        disk.replace(SegmentSummary.name(1), SegmentSummary.file(new byte[] {Records.MESSAGE}, 1, FULL_END));

        read();

        assertThat(damage)
                .containsExactly(
                        SegmentSummary.name(1) + " 0: invalid segment summary; it is safe to delete this file");
    }

    @ParameterizedTest
    @CsvSource({"4, 1, invalid record", "2, 4, invalid message record", "99, 0, unknown record type 99"})
    void aRecordWithAValidChecksumAndAnInvalidPayloadIsDamage(byte type, int numbers, String what) throws IOException {
        byte[] payload = Records.payload(type, new byte[numbers * Long.BYTES + 8]);
        Arrays.fill(payload, Math.min(payload.length, 30), payload.length, (byte) 100);
        write(LAST_FILE, LAST_END, payload);

        assertThat(positions()).hasSize(MESSAGES);
        assertThat(damage).containsExactly(LAST_FILE + " " + LAST_END + ": " + what);
    }

    /** The first start reads the records and writes summaries, from which the second start reads. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void eachKindOfRecordIsApplied(int starts) throws IOException {
        MessageSegments log = small.log;
        log.append(QUEUE, SmallLog.stored(20, true, 9));
        log.append(QUEUE, SmallLog.stored(21, false, 9));
        log.append(2, SmallLog.stored(0, true, 9));
        log.quarantine(QUEUE, 15);
        log.quarantine(QUEUE, 16);
        small.append(16, 17);
        log.delete(QUEUE, 0);
        log.delete(QUEUE, 2);
        log.deleteRange(QUEUE, 3, 13);
        log.deleteQueue(2);
        log.returned(QUEUE, 1, 4);
        log.saveTable(3, new byte[] {5});
        log.saveProgress(4, new Progress(6, 7));
        small.flush();

        SmallLog after = small;
        for (int i = 0; i < starts; i++) {
            after = after.restart();
            after.flush();
            after.writeSummaries();
        }

        MessageIndex index = after.log.index();
        assertThat(SmallLog.positions(after.log)).containsExactly(1L, 14L, 15L, 16L, 20L);
        assertThat(index.queues()).containsExactlyInAnyOrder(QUEUE, 3L, 4L);
        assertThat(index.quarantine().positions(QUEUE)).containsExactly(15L);
        assertThat(DeliveryState.count(after.slot(1).fate())).isEqualTo(4);
        assertThat(after.slot(20).bodyBytes()).isEqualTo(small.slot(20).bodyBytes());
        assertThat(after.slot(15).bodyBytes()).isEqualTo(small.slot(15).bodyBytes());
        assertThat(index.of(QUEUE).bucket(20)).isEqualTo(9);
        assertThat(index.tables().get(3)).containsExactly(5);
        assertThat(index.progress().all()).isEqualTo(Map.of(4L, new Progress(6, 7)));
    }

    @Test
    void aCleanShutdownCountsOnlyAsTheLastRecord() throws IOException {
        small.log.stop(Map.of(QUEUE, 5L));
        SmallLog after = small.restart();
        assertThat(after.log.index().recovered(QUEUE, false).seen()).isEqualTo(5);

        after.flush();

        assertThat(after.restart().log.index().recovered(QUEUE, false).seen()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void closingLeavesNoFileOpen() throws IOException {
        new Manifest(1, 4, 0).create(disk);
        disk.create(Segment.name(4), SEGMENT, Segment.head(4)).close();

        read().close();

        for (String name : disk.list()) {
            assertThat(disk.recycle(name, name))
                    .as("whether %s is closed", name)
                    .isTrue();
        }
    }
}
