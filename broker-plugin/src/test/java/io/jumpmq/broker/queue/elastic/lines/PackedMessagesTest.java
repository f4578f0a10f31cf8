package io.jumpmq.broker.queue.elastic.lines;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.index.PositionList;
import org.junit.jupiter.api.Test;

/** What a queue still knows of the messages of packed keys. The messages' positions begin at 0. */
class PackedMessagesTest {
    private static final long NOT_SEEN = -1;

    private final LinesUnderTest test = new LinesUnderTest();
    private final Buckets buckets = test.buckets;
    private final PackedMessages packed = buckets.parked().packed();

    /** Publishes messages of the bucket's only key, and packs it. Returns the key's hash. */
    private long pack(int bucket, int messages, long seen) {
        long hash = 0;
        for (int i = 0; i < messages; i++) {
            hash = test.publish("a", bucket, 0).key();
        }
        buckets.park(hash, true);
        KeyLine line = buckets.parked().lineOf(hash);
        line.markSeen(seen);
        test.pageOut(line);
        buckets.pack(line);
        return hash;
    }

    private KeyLine unpack(int bucket, long hash) {
        buckets.unpack(buckets.get(bucket), hash);
        return buckets.parked().lineOf(hash);
    }

    @Test
    void theyRememberWhichWereDelivered() {
        pack(0, 1, NOT_SEEN);
        assertThat(packed.seen()).isEqualTo(NOT_SEEN);

        pack(1, 1, 1);
        assertThat(packed.seen()).isEqualTo(1);
        pack(2, 3, 3);
        pack(3, 2, 4);

        assertThat(packed.seen())
                .as("the last key's mark is below its messages")
                .isEqualTo(3);
        assertThat(packed.seenPositions(position -> position == 6)).containsExactlyInAnyOrder(1L, 2L, 3L, 6L);
    }

    @Test
    void nothingRemainsOnceTheLastKeyIsUnpacked() {
        long one = pack(0, 1, 0);
        long other = pack(1, 2, NOT_SEEN);
        long ofBoth = packed.footprint();

        assertThat(unpack(1, other).covers(2)).isTrue();
        assertThat(packed.footprint()).isPositive().isLessThan(ofBoth / 2);
        unpack(0, one);

        assertThat(packed.footprint()).isZero();
        assertThat(packed.seen()).isEqualTo(NOT_SEEN);
        assertThat(packed.firstPosition()).isEqualTo(PositionList.NONE);
        assertThat(test.tenant("a").packed()).isNull();
    }

    @Test
    void theirTenantCountsThemAndKnowsTheirRange() {
        test.publish("b", 5, 0);
        test.publish("b", 5, 0);
        pack(0, 1, NOT_SEEN);
        pack(1, 2, NOT_SEEN);
        PackedMessages.OfTenant ofTenant = test.tenant("a").packed();

        assertThat(test.tenant("a").ready()).isEqualTo(3);
        assertThat(ofTenant.after(0)).isEqualTo(2);
        assertThat(ofTenant.after(2)).isEqualTo(3);
        assertThat(ofTenant.after(4)).isEqualTo(PositionList.NONE);
    }

    @Test
    void aKeyIsBeforeAPositionIfItsOldestMessageIs() {
        long first = pack(0, 2, NOT_SEEN);
        pack(1, 1, NOT_SEEN);

        assertThat(packed.keysBefore(2)).containsExactly(first);
    }

    @Test
    void aPurgeDropsThemButKeepsTheirKeysParked() {
        long hash = pack(0, 2, 0);

        packed.dropMessages();

        assertThat(packed.has(hash)).isTrue();
        assertThat(packed.keysBefore(Long.MAX_VALUE)).isEmpty();
        assertThat(packed.firstPosition()).isEqualTo(PositionList.NONE);
        assertThat(packed.seen()).isEqualTo(NOT_SEEN);
        assertThat(buckets.get(0).readyCount()).isZero();
    }
}
