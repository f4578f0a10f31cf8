package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.ReplicatedCatalog.V;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.node;
import static io.jumpmq.broker.catalog.ReplicatedCatalog.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.catalog.decision.Zones;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.catalog.replica.NodeTags;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Where the catalog puts the replicas of a new queue when nodes have tags. A node's <i>zone</i> is its value for the
 * tag that the queue is placed by.
 */
class ZonesTest {
    private ReplicatedCatalog cluster;

    /** One node for each letter, which is its zone; a dash is a node without one. */
    private void form(String zones) {
        form(zones, CatalogFeature.ZONES.version());
    }

    private void form(String zones, int catalogVersion) {
        cluster = new ReplicatedCatalog(zones.length(), catalogVersion);
        for (int i = 0; i < zones.length(); i++) {
            String zone = zones.substring(i, i + 1).replace("-", "");
            cluster.run(new Command.TagNode(node(i + 1), NodeTags.of(Map.of("az", zone, "rack", "r" + i / 3), "az")));
        }
    }

    private Zones zones(String queue) {
        return Zones.of(cluster.queue(queue), cluster.catalog.cluster());
    }

    private String placement(String queue) {
        return cluster.set(queue).nodes().stream()
                .map(zones(queue)::zoneOf)
                .sorted()
                .collect(Collectors.joining());
    }

    private static Command policy(Object tag, boolean operator) {
        return new Command.SetPolicy(
                V, Policy.of("p", "", Policy.Target.ALL, 0, Map.of("member-placement-tag", tag), operator));
    }

    @ParameterizedTest
    @CsvSource({
        "aaabbcc, 3, abc,",
        "aaabbcc, 5, aabbc,",
        "aaaaabc, 5, aaabc, a",
        "aabb, 3, aab, a",
        "aabc, 4, aabc, a",
        "ab---, 3, (untagged)ab,",
        "a--, 3, (untagged)(untagged)a, (untagged)"
    })
    void replicasSpreadAsFarAsTheZonesAllow(String nodes, int size, String expected, String majorityZone) {
        form(nodes);
        cluster.quorum("q", 1, Map.of("x-quorum-initial-group-size", size));
        assertThat(placement("q")).isEqualTo(expected);
        assertThat(zones("q").majorityZone(cluster.set("q").nodes())).isEqualTo(majorityZone);
    }

    /**
     * The first parameter has one letter per node, which is its zone. The queue has replicas on nodes 1 to 3, is led by
     * node 1, and moves to node 4.
     */
    @ParameterizedTest
    @CsvSource({"baca, 6, 2", "baca, 5, 1", "abca, 6, 1", "abcd, 6, 1", "abbc, 6, 2", "----, 6, 1"})
    void aMoveDropsAReplicaInTheFullestZone(String nodes, int catalogVersion, int dropped) {
        form(nodes, catalogVersion);
        cluster.down(4);
        cluster.quorum("q", 1, Map.of("x-member-placement-tag", "none"));
        cluster.down();
        cluster.run(policy("az", false));
        assertThat(cluster.set("q").nodes()).hasSameElementsAs(nodes(1, 2, 3));

        cluster.run(new Command.MoveQueue(V, "q", node(4)));
        assertThat(cluster.set("q").leaving()).isEqualTo(node(dropped));
    }

    @Test
    void aZonesReplicasAreSpreadEvenlyOverItsNodes() {
        form("aabbcc");
        IntStream.range(0, 10).forEach(i -> cluster.quorum("q" + i, 1));
        assertThat(nodes(2, 3, 4, 5, 6))
                .map(cluster.catalog.replicas()::replicasOn)
                .containsExactly(0, 5, 5, 5, 5);
    }

    @Test
    void aZoneThatIsDownStillGetsAReplicaIfAMajorityIsOnAvailableNodes() {
        form("aaabc");
        cluster.down(4);
        cluster.quorum("one down", 1);
        assertThat(placement("one down")).isEqualTo("abc");
        assertThat(cluster.set("one down").inSync()).isEqualTo(nodes(1, 5));
        cluster.quorum("large", 1, Map.of("x-quorum-initial-group-size", 5));
        assertThat(cluster.set("large").inSync()).hasSameElementsAs(nodes(1, 2, 3, 5));
        cluster.down(4, 5);
        cluster.quorum("two down", 1);
        assertThat(cluster.set("two down").inSync()).isEqualTo(nodes(1, 2));
    }

    @Test
    void thePlacementTagOfAPolicyOverridesTheArgumentWhichOverridesTheConfiguration() {
        form("abcabca");
        cluster.quorum("q", 1, Map.of("x-member-placement-tag", "rack"));
        assertThat(placement("q")).isEqualTo("r0r1r2");
        cluster.run(policy("az", false));
        assertThat(placement("q")).isEqualTo("aaa");
        cluster.run(policy("rack", true));
        assertThat(zones("q").tag()).isEqualTo("rack");
    }

    @Test
    void anArgumentThatThePolicyOverridesIsReportedAsIgnored() {
        form("abc");
        cluster.quorum("q", 1, Map.of("x-member-placement-tag", "rack"));
        assertThat(IgnoredSettings.of(cluster.queue("q"))).isEmpty();
        cluster.run(policy("az", false));
        assertThat(IgnoredSettings.of(cluster.queue("q")))
                .containsExactly(new IgnoredSetting(
                        "x-member-placement-tag", null, "the policy key member-placement-tag overrides it"));
        cluster.run(policy("rack", false));
        assertThat(IgnoredSettings.of(cluster.queue("q"))).isEmpty();
    }

    @Test
    void aQueueWithoutAPlacementTagHasNoZones() {
        form("aaabc");
        cluster.run(new Command.TagNode(node(1), NodeTags.of(Map.of("az", "a"), "")));
        cluster.quorum("q", 1);
        assertThat(cluster.set("q").nodes()).isEqualTo(nodes(1, 2, 3));
        assertThat(zones("q").majorityZone(nodes(1, 2, 3))).isNull();
    }

    @Test
    void aSnapshotCarriesChangedAndRemovedTags() {
        form("abc");
        Catalog lagging = ReplicatedCatalog.empty(CatalogObserver.NONE);
        lagging.applyAll(cluster.catalog.snapshot());
        assertThat(lagging.cluster().tagsOf(node(2)).values().text("az")).isEqualTo("b");
        cluster.run(new Command.TagNode(node(2), NodeTags.NONE));
        cluster.run(new Command.ForgetMember(node(3)));
        lagging.applyAll(CatalogDifference.between(lagging, cluster.catalog.snapshot()));
        assertThat(nodes(2, 3)).map(lagging.cluster()::tagsOf).containsOnly(NodeTags.NONE);
    }

    @Test
    void invalidValuesAreRefused() {
        form("abc");
        assertThatThrownBy(() -> cluster.quorum("q", 1, Map.of("x-member-placement-tag", 7)))
                .hasMessageContaining("invalid arg 'x-member-placement-tag'");
        assertThatThrownBy(() -> policy(7, false)).hasMessageContaining("7 is not a valid member placement tag");
        assertThatThrownBy(() -> NodeTags.of(Map.of("az", "a".repeat(256)), ""))
                .hasMessage("node_tags.az must not be longer than 255 bytes");
        Map<String, String> many = new HashMap<>();
        IntStream.range(0, 65).forEach(i -> many.put("t" + i, "a"));
        assertThatThrownBy(() -> NodeTags.of(many, "")).hasMessageContaining("the limit is 64");
    }

    @Test
    void withOlderNodesThePlacementArgumentIsUnchecked() {
        cluster = new ReplicatedCatalog(3, CatalogFeature.ZONES.version() - 1);
        cluster.quorum("q", 1, Map.of("x-member-placement-tag", 7));
        cluster = new ReplicatedCatalog(1, CatalogFeature.ZONES.version());
        cluster.run(policy("az", false));
        assertThatThrownBy(() -> cluster.admit(2, CatalogFeature.ZONES.version() - 1))
                .hasMessageContaining("upgrade the node");
    }
}
