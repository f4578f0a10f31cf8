package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.CONNECTION;
import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.Permission;
import io.jumpmq.value.FieldTable;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Equal catalogs have equal snapshots, byte for byte, whatever their history. */
class SnapshotOrderTest {
    /** These names have the same hash code, so a hash map keeps them in the order of insertion. */
    private static final List<String> COLLIDING = List.of("AaAa", "AaBB", "BBAa", "BBBB");

    private static final PasswordHash PASSWORD = PasswordHash.NONE;

    @Test
    void theOrderOfCreationDoesNotAffectTheSnapshot() {
        assertThat(snapshot(COLLIDING)).isEqualTo(snapshot(List.of("BBBB", "BBAa", "AaBB", "AaAa")));
    }

    private static List<String> snapshot(List<String> names) {
        CatalogUnderTest catalog = new CatalogUnderTest();
        for (String name : names) {
            catalog.run(new Command.CreateVhost(name, "", Set.copyOf(names)));
            catalog.run(new Command.PutUser(name, PASSWORD, Set.copyOf(names)));
            catalog.run(new Command.SetGlobalParameter(name, "1"));
            catalog.run(
                    new Command.DeclareExchange(V, name, "direct", true, false, false, FieldTable.EMPTY, CONNECTION));
            catalog.run(new Command.SetPolicy(V, policy(name, false)));
            catalog.run(new Command.SetPolicy(V, policy(name, true)));
        }
        for (String vhost : names) {
            names.forEach(user -> catalog.run(new Command.SetPermission(vhost, user, Permission.of(".*", ".*", ".*"))));
        }
        return catalog.catalog.snapshot().stream()
                .map(change -> HexFormat.of().formatHex(ChangeCodec.encode(change)))
                .toList();
    }

    private static Policy policy(String name, boolean operator) {
        return Policy.of(name, ".*", Policy.Target.QUEUES, 0, Map.of("max-length", 1L, "expires", 1000L), operator);
    }
}
