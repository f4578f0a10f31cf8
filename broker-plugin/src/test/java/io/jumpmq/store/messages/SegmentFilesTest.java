package io.jumpmq.store.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.app.CapturedLog;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SimulatedDisk.Call;
import io.jumpmq.store.SimulatedDisk.Fault;
import io.jumpmq.store.SteppedExecutor;
import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.ForwardingDisk;
import io.jumpmq.store.disk.NotWrittenException;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The background work on segment files, on a disk that is full or fails. */
class SegmentFilesTest {
    private static final int SIZE = 4_096;
    private static final long CHECK_MILLIS = 1_000;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final SteppedExecutor chores = new SteppedExecutor();
    private final StoreFailure failure = new StoreFailure(cause -> {});
    private long now = TimeUnit.DAYS.toNanos(1);
    private final List<String> closed = new ArrayList<>();
    private Runnable afterCreation = () -> {};
    private final SegmentFiles files = new SegmentFiles(notingCloses(), SIZE, chores, failure, () -> now);

    /** Takes the file of the first segment. */
    SegmentFilesTest() throws IOException {
        files.take(1, SIZE);
    }

    private Disk notingCloses() {
        return new ForwardingDisk(disk) {
            @Override
            public File create(String name, long size, ByteBuffer head) throws IOException {
                File created = super.create(name, size, head);
                afterCreation.run();
                return new ForwardingFile(created) {
                    @Override
                    public void close() throws IOException {
                        super.close();
                        if (!Reserve.NAMES.contains(name)) {
                            closed.add(name);
                        }
                    }
                };
            }
        };
    }

    private void start() {
        files.start();
        chores.runAll();
    }

    private void checkAfter(Duration time) {
        now += time.toNanos();
        files.check(CHECK_MILLIS, false, 0);
        chores.runAll();
    }

    @Test
    void nothingIsPreparedBeforeTheStart() throws IOException {
        chores.runAll();

        assertThat(disk.list()).containsExactly(Segment.name(1));
    }

    @Test
    void aPreparedFileIsTakenOnAFullDiskAndTheNextOneRaisesTheAlarm() throws IOException {
        disk.room(SIZE);
        start();
        assertThat(files.isReady(SIZE)).isTrue();
        assertThat(chores.step()).as("further work").isFalse();
        assertThat(files.isLowOnDisk(0)).isFalse();

        int changes = disk.changes();
        assertThat(files.take(2, SIZE).name()).isEqualTo(Segment.name(2));
        assertThat(disk.changes()).isEqualTo(changes);
        chores.runAll();
        assertThat(files.isLowOnDisk(0)).isTrue();
        assertThat(files.isReady(SIZE)).isFalse();
        assertThat(failure.isThere()).isFalse();
    }

    @Test
    void compactionsRoomIsAllocatedOnlyOnceTheNextFileDoesNotFit() throws IOException {
        disk.room(SIZE - 1);
        allocateRoom(SIZE / 2);
        assertThat(disk.list()).doesNotContain(CompactionReserve.NAME);

        start();
        allocateRoom(SIZE / 2);
        assertThat(disk.content(CompactionReserve.NAME)).hasSize(SIZE / 2);
        assertThat(files.spareBytes()).isEqualTo(SIZE - 1);
    }

    @Test
    void theReserveOfTheSegmentThatGrowsIsNoPartOfCompactionsRoom() throws IOException {
        start();
        files.take(2, SIZE);
        chores.runAll();
        allocateRoom(3 * SIZE);

        assertThat(disk.content(CompactionReserve.NAME)).hasSize(2 * SIZE);
    }

    private void allocateRoom(long bytes) {
        now += TimeUnit.SECONDS.toNanos(2);
        files.check(CHECK_MILLIS, true, bytes);
        chores.runAll();
    }

    @Test
    void noAttemptIsMadeToCreateAFileThatDoesNotFit() {
        disk.room(SIZE - 1);
        int changes = disk.changes();

        assertThatThrownBy(() -> files.take(2, SIZE))
                .isInstanceOf(NotWrittenException.class)
                .hasMessageContaining("4608 bytes needed, 4095 free");
        assertThat(disk.changes()).isEqualTo(changes);
    }

    @Test
    void theAlarmEndsAtTheFirstCheckThatFindsSpaceEvenIfNothingIsWritten() {
        disk.room(0);
        start();
        checkAfter(Duration.ZERO);
        disk.room(SIZE);

        checkAfter(Duration.ofMillis(CHECK_MILLIS));
        assertThat(files.isLowOnDisk(0)).isTrue();
        checkAfter(Duration.ofNanos(1));
        assertThat(files.isLowOnDisk(0)).isFalse();
    }

    @Test
    void aSmallerFileStaysReadyUntilALargerOneFits() throws IOException {
        start();
        disk.room(0);
        assertThat(files.isReady(2 * SIZE)).isFalse();
        chores.runAll();
        assertThat(files.isReady(SIZE)).isTrue();

        disk.room(2 * SIZE);
        assertThat(files.isReady(2 * SIZE)).isFalse();
        chores.runAll();
        assertThat(files.isReady(2 * SIZE)).isTrue();
        assertThat(files.take(2, 2 * SIZE).size()).isEqualTo(2 * SIZE);
        assertThat(closed).as("the smaller file").containsExactly(Segment.name(2));
    }

    @Test
    void aPreparedFileWithTheWrongSizeOrNumberIsNotTaken() throws IOException {
        start();
        assertThat(files.take(2, SIZE + 1).size()).isEqualTo(SIZE + 1);
        chores.runAll();

        assertThat(files.take(4, SIZE).name()).isEqualTo(Segment.name(4));
        assertThat(disk.list()).doesNotContain(Segment.name(3));
        assertThat(closed).containsExactly(Segment.name(2), Segment.name(3));
    }

    @Test
    void twoPreparationsThatOverlapCreateOneFile() throws IOException {
        disk.room(3 * SIZE); // Too little for a file that grows, which would need the reserve too.
        files.start();
        files.take(2, SIZE);
        int changes = disk.changes();
        chores.runAll();

        assertThat(disk.changes()).isEqualTo(changes + 1);
    }

    @Test
    void theFileThatIsPreparedAtTheEndIsClosed() {
        start();
        files.close();

        assertThat(closed).containsExactly(Segment.name(2));
    }

    @Test
    void aDiscardedFileIsKeptForReuseForTenSecondsAfterTheLastFileWasTaken() throws IOException {
        files.giveBack(Segment.name(1), SIZE);
        checkAfter(Duration.ofSeconds(10));
        assertThat(disk.list()).containsExactly(Segment.name(1));

        checkAfter(Duration.ofSeconds(2));
        assertThat(disk.list()).isEmpty();
    }

    @Test
    void aDiscardedFileMakesSpaceForTheNextOne() throws IOException {
        disk.room(0);
        files.giveBack(Segment.name(1), SIZE);
        start();

        assertThat(disk.list()).containsExactly(Segment.name(2));
    }

    @Test
    void aFailedMeasurementKeepsTheLastOne() {
        disk.room(1_000_000);
        files.start();
        disk.plan(Call.USABLE, 0, Fault.ERROR, true);
        files.measure();

        assertThat(files.isLowOnDisk(1_000_000)).isFalse();
        assertThat(files.isLowOnDisk(1_000_001)).isTrue();
    }

    @Test
    void anOrderedChoreThatFailsHoldsBackLaterOnesUntilACheckRetriesIt() throws IOException {
        start();
        disk.plan(Call.DELETE, 0, Fault.ERROR, false);
        files.chores().runInOrder(() -> disk.delete(Segment.name(1)));
        chores.runAll();
        assertThat(disk.list()).contains(Segment.name(1));
        checkAfter(Duration.ZERO);
        assertThat(disk.list()).doesNotContain(Segment.name(1));

        List<String> done = new ArrayList<>();
        files.chores()
                .runInOrder(() -> done.add("first with " + disk.read("missing").limit()));
        files.chores().runInOrder(() -> done.add("second"));
        chores.runAll();
        assertThat(done).isEmpty();

        disk.replace("missing", ByteBuffer.allocate(1));
        checkAfter(Duration.ofSeconds(2));
        assertThat(done).containsExactly("first with 1", "second");
        assertThat(failure.isThere()).isFalse();
    }

    @Test
    void anOrderedChoreThatKeepsFailingIsLoggedOnce() throws IOException {
        try (CapturedLog log = new CapturedLog("jumpmq.store")) {
            for (String name : List.of("first", "second")) {
                files.chores().runInOrder(() -> disk.read(name));
                checkAfter(Duration.ofSeconds(2));
                checkAfter(Duration.ofSeconds(2));
                disk.replace(name, ByteBuffer.allocate(1));
                checkAfter(Duration.ofSeconds(2));
            }

            assertThat(log.lines()).hasSize(2).allMatch(line -> line.startsWith("WARN Cannot reclaim disk space"));
        }
    }

    @Test
    void theBeginningAndTheEndOfALackOfSpaceAreLoggedOnce() {
        try (CapturedLog log = new CapturedLog("jumpmq.store")) {
            disk.room(0);
            start();
            checkAfter(Duration.ofSeconds(2));
            disk.room(3 * SIZE);
            checkAfter(Duration.ofSeconds(2));
            files.isReady(2 * SIZE);
            chores.runAll();

            assertThat(log.lines())
                    .satisfiesExactly(
                            line -> assertThat(line).startsWith("WARN Cannot create the next message segment"),
                            line -> assertThat(line).startsWith("INFO Disk space is available again"));
        }
    }

    @Test
    void theMissingSpaceIsTheDistanceToTheLimit() {
        disk.room(1_000);
        files.measure();

        assertThat(files.missingBytes(1_500)).isEqualTo(500);
        assertThat(files.missingBytes(900)).isZero();
    }

    @Test
    void aFileGrowsOnlyWhileFiveSegmentsWouldFit() throws IOException {
        disk.room(5 * SIZE);
        start();
        assertThat(files.take(2, SIZE)).isInstanceOf(GrowingFile.class);

        chores.runAll();
        assertThat(files.take(3, SIZE)).isNotInstanceOf(GrowingFile.class);
    }

    @Test
    void theReserveCountsAsAvailableOnlyWhileNoFileNeedsIt() throws IOException {
        start();
        disk.room(0);
        checkAfter(Duration.ZERO);
        assertThat(files.spareBytes() / SIZE)
                .as("the reserve, for the next file")
                .isEqualTo(1);

        Disk.File growing = files.take(2, SIZE);
        assertThat(files.spareBytes() / SIZE).as("while a file grows").isZero();

        disk.room(SIZE - Segment.HEAD_BYTES);
        growing.write(ByteBuffer.allocate(SIZE - Segment.HEAD_BYTES), Segment.HEAD_BYTES);
        assertThat(files.spareBytes() / SIZE).as("once that is full").isEqualTo(1);
    }

    @Test
    void aDiscardedFileCountsAsSpareSpace() throws IOException {
        disk.room(100);
        files.giveBack(Segment.name(1), SIZE);

        assertThat(files.spareBytes()).isEqualTo(SIZE + 100);
    }

    @Test
    void aLargerFileCannotBePreparedInTheSpaceOfThePreparedOne() {
        disk.room(3 * SIZE);
        start();
        assertThat(files.canPrepare(2 * SIZE)).isTrue();
        assertThat(files.canPrepare(2 * SIZE + 1)).isFalse();

        disk.room(0);
        assertThat(files.isReady(SIZE)).isTrue();
        assertThat(files.canPrepare(SIZE)).isTrue();
        assertThat(files.canPrepare(SIZE + 1)).isFalse();
    }

    @Test
    void freeSpaceStaysAvailableWhileItBecomesAFile() {
        disk.room(2 * SIZE);
        files.start();

        assertAvailableThroughoutPreparation(2);
    }

    @Test
    void theReserveStaysAvailableWhileItBecomesAFile() throws IOException {
        disk.room(5 * SIZE);
        start();
        files.take(2, SIZE).write(ByteBuffer.allocate(SIZE - Segment.HEAD_BYTES), Segment.HEAD_BYTES);
        disk.room(3 * SIZE);

        assertAvailableThroughoutPreparation(4);
        assertThat(disk.list()).doesNotContainAnyElementsOf(Reserve.NAMES);
    }

    private void assertAvailableThroughoutPreparation(long expected) {
        List<Long> counts = new ArrayList<>(List.of(files.spareBytes() / SIZE));
        afterCreation = () -> {
            files.measure();
            counts.add(files.spareBytes() / SIZE);
        };
        chores.runAll();
        counts.add(files.spareBytes() / SIZE);

        assertThat(counts).as("before, during and after").containsExactly(expected, expected, expected);
    }

    @Test
    void aFileThatMovesIntoTheReserveKeepsItsBytesAndLeavesTheNextOneItsOwnReserve() throws IOException {
        start();
        Disk.File growing = files.take(2, SIZE);
        chores.runAll();
        growing.write(ByteBuffer.wrap(new byte[] {1}), Segment.HEAD_BYTES);
        disk.room(0);

        growing.write(ByteBuffer.wrap(new byte[] {2}), Segment.HEAD_BYTES + 1);

        assertThat(disk.flushed().content(Segment.name(2))).endsWith(1);
        assertThat(disk.content(Segment.name(2))).hasSize(SIZE).containsSequence(1, 2, 0);
        assertThat(closed).containsExactly(Segment.name(2));
        assertThat(((GrowingFile) growing).isGrowing()).isFalse();
        assertThat(files.spareBytes()).isEqualTo(SIZE + disk.usableBytes());

        files.take(3, SIZE).write(ByteBuffer.allocate(SIZE - Segment.HEAD_BYTES), Segment.HEAD_BYTES);
        assertThat(disk.list()).containsExactly(Segment.name(1), Segment.name(2), Segment.name(3));
    }

    @Test
    void aFileDoesNotMoveIntoAReserveThatIsInUse() throws IOException {
        start();
        Disk.File growing = files.take(2, SIZE);
        disk.room(0);

        try (Disk.File reserve = disk.open(Reserve.NAMES.get(0))) {
            assertThatThrownBy(() -> growing.write(ByteBuffer.allocate(1), Segment.HEAD_BYTES))
                    .hasMessage("messages/" + reserve.name() + " is missing or in use");
        }
        assertThat(disk.content(Segment.name(2))).hasSize(Segment.HEAD_BYTES);
    }

    @Test
    void aChoreThatFindsTheDiskFullDoesNotFailTheStore() {
        disk.room(0);
        files.chores().run(() -> disk.replace("summary", ByteBuffer.allocate(1)));
        chores.runAll();

        assertThat(failure.isThere()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"preparation", "chore", "ordered chore"})
    void aFailedFlushOfTheDirectoryFailsTheStore(String during) {
        disk.plan(Call.CREATE, 0, Fault.LATE_ERROR, false);
        Chores.Chore chore = () -> disk.create("other", 1, ByteBuffer.allocate(1));
        switch (during) {
            case "preparation" -> files.start();
            case "chore" -> files.chores().run(chore);
            default -> files.chores().runInOrder(chore);
        }
        chores.runAll();

        assertThat(failure.isThere()).isTrue();
    }

    @Test
    void askingAgainDuringAPreparationStartsNoSecondOne() {
        assertThat(files.isReady(SIZE)).isFalse();
        assertThat(files.isReady(SIZE)).isFalse();

        assertThat(chores.step()).isTrue();
        assertThat(chores.step()).as("further work").isFalse();
    }

    @Test
    void theDiskIsNotLowBeforeItsFirstMeasurement() {
        assertThat(files.isLowOnDisk(SIZE)).isFalse();
    }

    @Test
    void aFileThatWasGivenBackIsReusedOnlyOnce() throws IOException {
        files.giveBack(Segment.name(1), SIZE);

        files.take(2, SIZE);
        files.take(3, SIZE);
        files.close();

        assertThat(disk.list()).containsExactlyInAnyOrder(Segment.name(2), Segment.name(3));
    }
}
