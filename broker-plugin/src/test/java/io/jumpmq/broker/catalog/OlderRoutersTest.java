package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.decision.OlderRouters;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Checks which commands would produce changes that a router of release 0.4.0 cannot read, which would cut it off from
 * the catalog.
 */
class OlderRoutersTest {
    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private Optional<String> introducedBy(Command command) {
        return OlderRouters.RELEASE_0_4.introducedBy(command, catalog.catalog);
    }

    private static Command ring(String name, Map<String, ?> arguments) {
        return new Command.DeclareExchange(
                V,
                name,
                "x-consistent-hash",
                true,
                false,
                false,
                FieldTable.of(arguments),
                CatalogUnderTest.CONNECTION);
    }

    @Test
    void onlyFeaturesThatAnOlderRouterCannotReadAreReported() {
        assertThat(introducedBy(ring("x", Map.of("hash-seed", 7)))).contains("the argument hash-seed");
        assertThat(introducedBy(ring("x", Map.of()))).isEmpty();
        assertThat(introducedBy(ring("amq.direct", Map.of("hash-seed", 7))))
                .as("an invalid command")
                .isEmpty();
    }

    @Test
    void aFeatureIsNotReportedAgainIfTheCatalogAlreadyUsesIt() {
        catalog.run(ring("first", Map.of("hash-seed", 7)));

        assertThat(OlderRouters.RELEASE_0_4.unsupportedIn(catalog.catalog.snapshot()))
                .isPresent();
        assertThat(introducedBy(ring("x", Map.of("hash-seed", 7)))).isEmpty();
    }
}
