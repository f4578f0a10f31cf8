package io.jumpmq.release;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.ring.Ring;
import io.jumpmq.ring.RingChange;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.store.StoreSettings;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Deprecated constructors and methods behave as they did in the release at commit 755b374, for programs that were
 * written against it.
 */
@SuppressWarnings("deprecation")
class DeprecatedApiTest {
    @Test
    void theShortConnectionSettingsConstructorUsesTheDefaultsForTheRest() {
        assertThat(new ConnectionSettings(8192, 7, 5, 1000, 99))
                .isEqualTo(new ConnectionSettings(8192, 7, 5, 1000, 99, 30_000, 1_800_000, true));
    }

    @Test
    void theShortStoreSettingsConstructorQuarantinesDamagedMessages() {
        Duration flush = Duration.ofMillis(3);
        assertThat(new StoreSettings(8 << 20, flush, 1, 2))
                .isEqualTo(new StoreSettings(8 << 20, flush, 1, 2, StoreSettings.OnDamage.QUARANTINE));
    }

    @Test
    void ringChangesAreComparedByValue() {
        assertThat(bind("a")).isEqualTo(bind("a")).hasSameHashCodeAs(bind("a")).isNotEqualTo(bind("b"));
    }

    private static RingChange<String> bind(String destination) {
        return new Ring<String>(HashAlgorithm.JUMP).bind(destination, 2);
    }
}
