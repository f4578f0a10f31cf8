package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.flow.Congestion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskLimitTest {
    /** The store's threads are not started, so nothing but the call itself can raise or end the alarm. */
    @Test
    void aNewLimitIsInEffectWhenItsCallReturns(@TempDir Path data) throws IOException {
        DiskStore store = DiskStore.open(data, StoreSettings.DEFAULT, List.of(), failure -> {}, progress -> {});
        try {
            store.messages().limitDisk(1L << 60);
            assertThat(store.messages().congestion()).isEqualTo(Congestion.DISK);
            store.messages().limitDisk(1);
            assertThat(store.messages().congestion()).isEqualTo(Congestion.NONE);
        } finally {
            store.abandon();
        }
    }
}
