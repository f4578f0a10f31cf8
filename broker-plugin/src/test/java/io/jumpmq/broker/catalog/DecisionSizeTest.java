package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogLog.Decision;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class DecisionSizeTest {
    private static Outcome.TooLarge verdict(int count, int bytesEach) {
        int overhead = ChangeCodec.encode(new Change.GlobalParameterSet("name", "")).length;
        Change change = new Change.GlobalParameterSet("name", "x".repeat(bytesEach - overhead));
        List<Change> changes = Collections.nCopies(count, change);
        return new Decision(changes, changes, true).tooLarge();
    }

    @Test
    void theChangesOfOneCommandMayTotalExactlyTheSizeLimit() {
        assertThat(verdict(4, Change.MAX_BYTES - Integer.BYTES)).isNull();
    }

    @Test
    void theLengthPrefixOfEachChangeCountsTowardsTheSizeLimit() {
        long limit = CatalogLog.MAX_DECISION_BYTES;
        assertThat(verdict(4, Change.MAX_BYTES)).isEqualTo(new Outcome.TooLarge(limit + 4 * Integer.BYTES, limit));
    }
}
