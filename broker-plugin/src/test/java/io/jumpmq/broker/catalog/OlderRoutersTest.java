package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.decision.OlderRouters;
import io.jumpmq.value.FieldTable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Checks which commands would produce changes that a router of release 0.2.0 cannot read, which would cut it off from
 * the catalog. {@code RollingUpgradeIT} runs a real router of that release.
 */
class OlderRoutersTest {
    private static final Map<String, Object> ELASTIC = Map.of("x-queue-type", "elastic");

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private Optional<String> introducedBy(Command command) {
        return OlderRouters.RELEASE_0_2.introducedBy(command, catalog.catalog);
    }

    private static Command declare(Map<String, ?> arguments) {
        return new Command.DeclareQueue(V, "q", true, false, false, FieldTable.of(arguments), CONNECTION);
    }

    private static Command policy(Map<String, Object> definition) {
        return new Command.SetPolicy(V, Policy.of("p", "", Policy.Target.QUEUES, 0, definition, false));
    }

    @Test
    void onlyFeaturesThatAnOlderRouterCannotReadAreReported() {
        assertThat(introducedBy(declare(ELASTIC))).contains("the queue type elastic");
        assertThat(introducedBy(policy(Map.of("balance", "auto")))).contains("a policy with the balance auto");

        assertThat(introducedBy(declare(Map.of("x-elastic", true)))).isEmpty();
        assertThat(introducedBy(policy(Map.of("balance", "load")))).isEmpty();
        assertThat(introducedBy(declare(Map.of("x-queue-type", "unknown")))).isEmpty();
    }

    @Test
    void aFeatureIsNotReportedAgainIfTheCatalogAlreadyUsesIt() {
        catalog.queue("first", ELASTIC);

        assertThat(OlderRouters.RELEASE_0_2.unsupportedIn(catalog.catalog.snapshot()))
                .isPresent();
        assertThat(introducedBy(declare(ELASTIC))).isEmpty();
    }

    @Test
    void aRecordOfBrokenKeyOrderIsWithheldFromAnOlderRouterInsteadOfCuttingItOff() {
        Change lost = new Change.OrderLost(V, "x", new LostOrder(1, 3, "q", LostOrder.Cause.STALLED, 5));

        assertThat(OlderRouters.RELEASE_0_2.reads(lost)).isFalse();
        assertThat(OlderRouters.RELEASE_0_2.unsupportedIn(List.of(lost))).isEmpty();
    }
}
