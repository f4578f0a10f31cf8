package io.jumpmq.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {
    private static final long FILES = 1_600;
    private static final long RESERVE = 160;
    private static final long SHARE = 100;

    private long otherFiles = 40;
    private long accepted;
    private long nowMillis;

    private final SocketBudget sockets = new SocketBudget(new SocketBudget.Descriptors() {
        @Override
        public long limit() {
            return FILES;
        }

        @Override
        public long open() {
            return otherFiles + accepted;
        }
    });

    private ConnectionLimit limit(int connectionMax) {
        sockets.review(0);
        return new ConnectionLimit(connectionMax, sockets, () -> nowMillis);
    }

    /** Adds sockets until one is refused, and returns how many were accepted. */
    private long fill(BooleanSupplier tryAdd) {
        long before = accepted;
        while (accepted < 2 * FILES && tryAdd.getAsBoolean()) {
            accepted++;
        }
        return accepted - before;
    }

    @Test
    void clientsLeaveTheReserveAndTheSharesOfLinksAndHttp() {
        sockets.reserveLinkShare();
        ConnectionLimit limit = limit(Integer.MAX_VALUE);

        assertThat(fill(limit::tryAdd)).isEqualTo(FILES - otherFiles - RESERVE - 2 * SHARE);
        assertThat(fill(sockets::tryAddLink)).isEqualTo(SHARE);
        assertThat(limit.describe()).endsWith("(the process may open only 1600 files)");
    }

    @Test
    void aNodeWithoutAClusterGivesTheShareOfLinksToItsClients() {
        ConnectionLimit limit = limit(Integer.MAX_VALUE);

        assertThat(fill(limit::tryAdd)).isEqualTo(FILES - otherFiles - RESERVE - SHARE);
    }

    @Test
    void theLimitFallsWhenTheStoreOpensMoreFiles() {
        ConnectionLimit limit = limit(Integer.MAX_VALUE);
        long max = fill(limit::tryAdd);

        otherFiles += 30;
        sockets.review(5_000);

        assertThat(limit.maxConnections()).isEqualTo(max - 30);
    }

    @Test
    void aRefusalIsReportedForSomeSecondsAfterAConnectionHasClosed() {
        ConnectionLimit limit = limit(3);
        assertThat(limit.isRefusing()).isFalse();
        assertThat(fill(limit::tryAdd)).isEqualTo(3);

        limit.remove();
        assertThat(limit.isRefusing()).isTrue();
        nowMillis += 10_000;
        assertThat(limit.isRefusing()).isFalse();
        assertThat(limit.describe()).endsWith("(connection_max)");
    }
}
