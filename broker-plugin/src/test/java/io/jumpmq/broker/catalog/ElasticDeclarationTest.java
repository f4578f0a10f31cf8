package io.jumpmq.broker.catalog;

import static io.jumpmq.broker.catalog.CatalogUnderTest.V;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** How the catalog declares elastic queues, and keeps their members' weights. */
class ElasticDeclarationTest {
    private static final Map<String, Object> ELASTIC = Map.of("x-elastic", true);
    private static final Member SECOND = new Member(NodeId.of(9, 9), "n2", "two", 1, "old");

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    private static Map<String, Object> elastic(Map<String, ?> more) {
        Map<String, Object> all = new HashMap<>(ELASTIC);
        all.putAll(more);
        return all;
    }

    private static Command declaration(String name, Map<String, ?> arguments) {
        return new Command.DeclareQueue(
                V, name, true, false, false, FieldTable.of(arguments), CatalogUnderTest.CONNECTION);
    }

    private static Command policy(String key, long value, boolean operator) {
        return new Command.SetPolicy(V, Policy.of("p", "", Policy.Target.QUEUES, 0, Map.of(key, value), operator));
    }

    private static Command weight(String member, int weight) {
        return new Command.SetMemberWeights(V, "q", List.of(new MemberWeight(member, weight)));
    }

    private static void assertRefused(ThrowingCallable action, String reason) {
        assertThatThrownBy(action)
                .hasMessageContaining(reason)
                .isInstanceOfSatisfying(
                        AmqpException.class, e -> assertThat(e.reply()).isEqualTo(ReplyCode.PRECONDITION_FAILED));
    }

    private ElasticSettings settings() {
        return catalog.vhost().requireQueue("q").settings().elastic();
    }

    /** Simulates a restart: returns a new catalog that is built from this one's encoded snapshot. */
    private CatalogUnderTest restarted() {
        CatalogUnderTest other = new CatalogUnderTest();
        catalog.catalog.snapshot().stream()
                .map(change -> ChangeCodec.decode(ByteBuffer.wrap(ChangeCodec.encode(change))))
                .forEach(other.catalog::apply);
        return other;
    }

    @ParameterizedTest
    @CsvSource({"classic", "quorum"})
    void classicAndQuorumQueuesGetTheDefaultElasticSettings(String type) {
        catalog.queue("q", elastic(Map.of("x-queue-type", type, "x-single-active-consumer", false)));
        assertThat(settings())
                .isEqualTo(new ElasticSettings(4096, null, null, ElasticSettings.PER_KEY, 0, 3_600_000, Map.of()));
    }

    static Stream<Arguments> invalidArguments() {
        return Stream.of(
                arguments(Map.of("x-elastic", "yes"), "needs the boolean value true"),
                arguments(Map.of("x-elastic-buckets", 15), "expected 16 to 65536, got 15"),
                arguments(Map.of("x-elastic-buckets", 65_537), "expected 16 to 65536, got 65537"),
                arguments(Map.of("x-elastic-buckets", "many"), "expected integer"),
                arguments(Map.of("x-hash-header", ""), "1 to 255 bytes"),
                arguments(Map.of("x-hash-header", "h".repeat(256)), "1 to 255 bytes"),
                arguments(Map.of("x-hash-header", 1), "unacceptable_type"),
                arguments(Map.of("x-hash-property", "app_id"), "expected one of correlation_id"),
                arguments(Map.of("x-hash-header", "h", "x-hash-property", "message_id"), "mutually exclusive"),
                arguments(Map.of("x-bucket-prefetch", -1), "expected 0 to 65535, got -1"),
                arguments(Map.of("x-bucket-prefetch", 65_536), "expected 0 to 65535, got 65536"),
                arguments(Map.of("x-member-grace", Long.MAX_VALUE), "expected 0 to 315360000000"),
                arguments(Map.of("x-member-ttl", -1), "expected 0 to 315360000000"),
                arguments(Map.of("hash-header", "h"), "takes x-hash-header"),
                arguments(Map.of("x-max-priority", 3), "has no priorities"),
                arguments(Map.of("x-single-active-consumer", true), "delivers to all its members"));
    }

    @ParameterizedTest
    @MethodSource("invalidArguments")
    void invalidArgumentsAreRefusedWithAReason(Map<String, ?> more, String reason) {
        assertRefused(() -> catalog.queue("q", elastic(more)), reason);
    }

    @Test
    void aRedeclarationMustRepeatAllElasticArgumentsOrOmitThemAll() {
        Map<String, Object> declared = elastic(Map.of("x-hash-header", "h"));
        catalog.queue("q", declared);
        assertThat(catalog.run(declaration("q", declared))).isEmpty();
        assertThat(catalog.run(declaration("q", Map.of()))).isEmpty();
        assertRefused(() -> catalog.queue("q", ELASTIC), "inequivalent arg 'x-hash-header'");
        assertRefused(() -> catalog.queue("q", Map.of("x-elastic", false)), "inequivalent arg 'x-elastic'");
        assertRefused(() -> catalog.queue("q", Map.of("x-max-length", 1)), "inequivalent arg 'x-max-length'");
    }

    @Test
    void aPlainQueueIgnoresElasticArgumentsAndCannotBecomeElastic() {
        catalog.queue("q", Map.of("x-hash-header", 7, "x-elastic-buckets", 1));
        assertThat(catalog.run(declaration("q", Map.of("x-elastic", false)))).isEmpty();
        assertRefused(() -> catalog.queue("q", ELASTIC), "inequivalent arg 'x-elastic'");
        assertRefused(() -> catalog.run(weight("a", 1)), "is not an elastic queue");
        assertThat(settings()).isNull();
    }

    @Test
    void aBucketPrefetchPolicyAbove65535IsRefused() {
        assertRefused(() -> policy("bucket-prefetch", 65_536, false), "expected 0 to 65535");
    }

    @Test
    void aQueueThatAnEarlierReleaseStoredWithElasticArgumentsStaysPlain() {
        Map<String, Object> stored = elastic(Map.of("x-elastic-buckets", "many", "x-max-priority", 3));
        catalog.catalog.apply(
                new Change.QueueDeclared(V, "q", 1, true, false, TestIds.NODE, null, FieldTable.of(stored)));
        assertThat(catalog.run(declaration("q", stored))).isEmpty();
        assertThat(restarted().vhost().requireQueue("q").settings())
                .satisfies(settings -> assertThat(settings.elastic()).isNull())
                .satisfies(settings -> assertThat(settings.maxPriority()).isEqualTo(3));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # argument, policy, operator policy, result
                      ,      0,    , 0
                      ,      8,    , 8
                     0,      8,    , 8
                     4,      0,    , 4
                     4,      8,    , 4
                     0,      8,   0, 8
                     0,      0,   2, 2
                      ,  65535,    , 65535
            """)
    void theLowestBucketPrefetchOfArgumentAndPoliciesAppliesAndZeroIsNoLimit(
            Long argument, long policy, Long operator, int result) {
        catalog.queue("q", argument == null ? ELASTIC : elastic(Map.of("x-bucket-prefetch", argument)));
        catalog.run(policy("bucket-prefetch", policy, false));
        if (operator != null) {
            catalog.run(policy("bucket-prefetch", operator, true));
        }
        assertThat(settings().bucketPrefetch()).isEqualTo(result);
    }

    @Test
    void memberWeightsUpdateTheQueuesSettingsAndSurviveARestart() {
        catalog.queue("q", ELASTIC);
        catalog.run(weight("a", 3));
        catalog.run(weight("b", 10_000));
        assertThat(catalog.run(weight("a", 3))).isEmpty();
        catalog.run(weight("b", MemberWeight.UNSET));
        assertThat(catalog.told).containsExactly("changed q", "changed q", "changed q");
        catalog.run(policy("member-grace", 5, false));
        assertThat(settings().operatorWeights()).isEqualTo(Map.of("a", 3));
        assertThat(restarted().vhost().requireQueue("q").settings().elastic()).isEqualTo(settings());
    }

    @Test
    void invalidWeightsInvalidMemberIdsAndTooManyWeightedMembersAreRefused() {
        catalog.queue("q", ELASTIC);
        assertRefused(() -> catalog.run(weight("a", 10_001)), "from 1 to 10000");
        assertRefused(() -> catalog.run(weight("a", -100)), "from 1 to 10000");
        assertRefused(() -> catalog.run(weight("", 1)), "1 to 255 bytes");
        assertRefused(() -> catalog.run(weight("a\n", 1)), "control characters");
        assertRefused(() -> catalog.run(weight("é".repeat(128), 1)), "255 bytes");
        assertRefused(() -> catalog.run(weight("amq.member-1", 1)), "anonymous member");
        catalog.run(new Command.SetMemberWeights(
                V,
                "q",
                IntStream.range(0, 1_000)
                        .mapToObj(i -> new MemberWeight("m" + i, 2))
                        .toList()));
        assertRefused(() -> catalog.run(weight("another", 1)), "at most 1000 members");
        assertThat(catalog.run(weight("m0", 5))).isNotEmpty();
    }

    @Test
    void anInstalledSnapshotSetsAndClearsTheMemberWeightsOfARecreatedQueue() {
        catalog.queue("q", ELASTIC);
        catalog.run(weight("a", 3));
        CatalogUnderTest follower = restarted();

        catalog.run(new Command.DeleteQueue(V, "q", 1));
        assertThat(catalog.queue("q", ELASTIC).memberWeights()).isEmpty();
        catalog.run(weight("a", 3));
        follower.catalog.applyAll(CatalogDifference.between(follower.catalog, catalog.catalog.snapshot()));
        assertThat(follower.vhost().requireQueue("q").memberWeights()).isEqualTo(Map.of("a", 3));

        catalog.run(weight("a", MemberWeight.UNSET));
        follower.catalog.applyAll(CatalogDifference.between(follower.catalog, catalog.catalog.snapshot()));
        assertThat(follower.vhost().requireQueue("q").memberWeights()).isEmpty();
    }

    private void found() {
        OldClusters.founding(new UUID(1, 1), new Member(TestIds.NODE.node(), "n1", "one", 1, "new"))
                .forEach(catalog.catalog::apply);
    }

    @Test
    void aDeclarationFromBeforeElasticQueuesReplaysAsAPlainQueue() {
        found();
        catalog.run(new Command.AdmitMember(SECOND, 2));
        assertThat(catalog.queue("old", ELASTIC).isElastic()).isFalse();

        catalog.run(new Command.AdmitMember(SECOND, ClusterRecord.CATALOG_VERSION));
        assertThat(catalog.queue("q", ELASTIC).isElastic()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void anOldNodeCannotJoinANodeThatHasElasticQueuesOrTheirPolicies(boolean hasQueue) {
        catalog.run(hasQueue ? declaration("q", ELASTIC) : policy("member-ttl", 1, false));
        found();
        assertRefused(() -> catalog.run(new Command.AdmitMember(SECOND, 2)), "upgrade the node");
        assertThat(catalog.run(new Command.AdmitMember(SECOND, ClusterRecord.CATALOG_VERSION)))
                .isNotEmpty();
    }
}
