package io.jumpmq.broker.queue.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.StateFormat;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.log.StoredTimes;
import io.jumpmq.broker.queue.log.VolatileLog;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the stored format of the tenants' names. */
class TenantRecordsTest {
    @Test
    void onlyTheLastRecordOfAPageCounts() {
        TenantRecords records =
                new TenantRecords(new StateRecords(VolatileLog.INSTANCE, true, () -> 0, new StoredTimes()));

        records.recovered(record(0, "0000" + "00000161" + "00010162"));
        records.recovered(record(1, "0001" + "00200163"));
        records.recovered(record(2, "0000" + "00010162" + "000200"));

        assertThat(records.takeRecovered()).isEqualTo(Map.of(1, "b", 2, "", 32, "c"));
    }

    private static Stored record(long position, String hex) {
        return new Stored(
                position, StateFormat.wrap((byte) 7, HexFormat.of().parseHex(hex)), QueueEntry.NEVER, 0, null);
    }
}
