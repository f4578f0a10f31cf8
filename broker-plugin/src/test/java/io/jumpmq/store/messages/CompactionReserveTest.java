package io.jumpmq.store.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SimulatedDisk.Call;
import io.jumpmq.store.SimulatedDisk.Fault;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CompactionReserveTest {
    private static final int FREE = 10_000;
    private static final int KEPT_FREE = 1_000;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final CompactionReserve reserve = new CompactionReserve(disk, KEPT_FREE);

    @BeforeEach
    void allocate() throws IOException {
        disk.room(FREE);
        reserve.resize(4_000);
    }

    @ParameterizedTest
    @CsvSource({"-1, 0", "0, 0", "1, 1", "4000, 4000", "9000, 9000", "9001, 9000"})
    void theFileHasTheWantedSizeAndLeavesSpaceForOtherFiles(long wanted, long size) throws IOException {
        reserve.resize(wanted);

        assertThat(reserve.bytes()).isEqualTo(size);
        assertThat(disk.usableBytes()).isEqualTo(FREE - size);
        assertThat(disk.list().contains(CompactionReserve.NAME)).isEqualTo(size > 0);
    }

    @Test
    void itKeepsItsSpaceWhenAnotherProgramFillsTheDisk() throws IOException {
        disk.room(0);
        int changes = disk.changes();
        reserve.resize(5_000);

        assertThat(reserve.bytes()).isEqualTo(4_000);
        assertThat(disk.changes()).isEqualTo(changes);
    }

    @ParameterizedTest
    @CsvSource({"6000, 4000", "6001, 0", "10000, 0", "10001, 4000"})
    void itGivesUpItsSpaceOnlyIfThatIsNeededAndSuffices(long needed, long size) throws IOException {
        reserve.makeSpaceFor(needed);

        assertThat(reserve.bytes()).isEqualTo(size);
        assertThat(disk.usableBytes()).isEqualTo(FREE - size);
    }

    @Test
    void afterAFailedWriteItCountsWhatIsAllocated() {
        disk.plan(Call.WRITE, 0, Fault.LATE_ERROR, false);

        assertThatThrownBy(() -> reserve.resize(5_000)).isInstanceOf(IOException.class);
        assertThat(reserve.bytes()).isEqualTo(5_000);
    }
}
