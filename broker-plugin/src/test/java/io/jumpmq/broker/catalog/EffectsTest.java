package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.QueueSettings.Overflow;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that no accepted setting is silently ignored. Every argument and policy key that the catalog reads must reach
 * the settings of the queue or exchange, and be listed here with the test of its effect. The same holds for the
 * properties of messages, bindings, consumers and clients.
 */
class EffectsTest {
    private static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");
    private static final Map<String, Object> ELASTIC = Map.of("x-elastic", true);
    private static final Map<String, Object> TENANTS = Map.of("x-elastic", true, "x-tenant-word", 1);
    private static final String ELASTIC_TEST = "broker.catalog.ElasticDeclarationTest#*";
    private static final Map<String, Object> LETTERING = Map.of("x-dead-letter-exchange", "dlx");
    private static final Map<String, Object> SAFE_LETTERING =
            Map.of("x-queue-type", "quorum", "x-dead-letter-exchange", "dlx", "x-overflow", "reject-publish");

    private final CatalogUnderTest catalog = new CatalogUnderTest();

    /**
     * The effect of one argument or key.
     *
     * @param with the other arguments that it needs
     * @param test the test of its effect, as {@code package.Class#method}
     */
    private record Effect(
            Object value,
            Map<String, Object> with,
            Function<QueueSettings, Object> rule,
            Object expected,
            String test) {}

    private static Effect retry(Object value, Function<RetrySettings, Object> rule, Object expected) {
        return new Effect(
                value, ELASTIC, rule.compose(QueueSettings::retry), expected, "broker.queue.ElasticStoryTest#*");
    }

    private static Effect limit(Object value, Function<QueueSettings, Object> rule, Object expected) {
        return new Effect(value, Map.of(), rule, expected, "broker.queue.DeliveryLimitsTest#*");
    }

    private static Effect tenants(
            Object value, Map<String, Object> with, Function<TenantSettings, Object> rule, Object expected) {
        return new Effect(
                value,
                with,
                settings -> settings.elastic().tenants() == null
                        ? "none"
                        : rule.apply(settings.elastic().tenants()),
                expected,
                "broker.queue.TenantsTest#*");
    }

    private static Map<String, Effect> arguments() {
        Map<String, Effect> effects = new LinkedHashMap<>();
        effects.put(
                "x-queue-type",
                new Effect("quorum", Map.of(), QueueSettings::quorum, true, "conformance.QuorumQueueTest#*"));
        effects.put(
                "x-expires",
                new Effect(
                        5,
                        Map.of(),
                        QueueSettings::expiresMillis,
                        OptionalLong.of(5),
                        "conformance.ExpiryTest#anUnusedQueueExpires"));
        effects.put(
                "x-message-ttl",
                new Effect(
                        5,
                        Map.of(),
                        QueueSettings::messageTtlMillis,
                        OptionalLong.of(5),
                        "conformance.ExpiryTest#messagesOfAQueueExpire"));
        effects.put(
                "x-max-length",
                new Effect(5, Map.of(), QueueSettings::maxLength, OptionalLong.of(5), "conformance.LengthLimitTest#*"));
        effects.put(
                "x-max-length-bytes",
                new Effect(
                        5,
                        Map.of(),
                        QueueSettings::maxLengthBytes,
                        OptionalLong.of(5),
                        "broker.queue.LengthLimitTest#*"));
        effects.put(
                "x-max-priority",
                new Effect(
                        5,
                        Map.of(),
                        QueueSettings::maxPriority,
                        5,
                        "broker.queue.DeliveryOrderTest#higherPrioritiesLeaveFirst"));
        effects.put(
                "x-overflow",
                new Effect(
                        "reject-publish",
                        Map.of(),
                        QueueSettings::overflow,
                        Overflow.REJECT_PUBLISH,
                        "conformance.LengthLimitTest#*"));
        effects.put(
                "x-dead-letter-exchange",
                new Effect(
                        "dlx",
                        Map.of(),
                        settings -> String.valueOf(settings.deadLetterExchange()),
                        "dlx",
                        "conformance.DeadLetterTest#*"));
        effects.put(
                "x-dead-letter-routing-key",
                new Effect(
                        "key",
                        LETTERING,
                        settings -> String.valueOf(settings.deadLetterRoutingKey()),
                        "key",
                        "conformance.DeadLetterTest#anUnroutableAtMostOnceDeadLetterIsDropped"));
        effects.put(
                "x-dead-letter-strategy",
                new Effect(
                        "at-least-once",
                        SAFE_LETTERING,
                        QueueSettings::deadLettersAtLeastOnce,
                        true,
                        "conformance.DeadLetterTest#anAtLeastOnceDeadLetterWaitsForItsTarget"));
        effects.put(
                "x-delivery-limit",
                new Effect(
                        5, QUORUM, QueueSettings::deliveryLimit, OptionalInt.of(5), "broker.queue.QuorumRulesTest#*"));
        effects.put(
                "x-single-active-consumer",
                new Effect(
                        true,
                        Map.of(),
                        QueueSettings::singleActiveConsumer,
                        true,
                        "broker.queue.SingleActiveConsumerTest#onlyTheFirstConsumerIsServed"));
        effects.put(
                "x-consumer-timeout",
                new Effect(
                        5,
                        Map.of(),
                        QueueSettings::consumerTimeoutMillis,
                        OptionalLong.of(5),
                        "session.amqp091.ConsumerTimeoutTest#theTimeoutAlsoAppliesToBasicGet"));
        effects.put(
                "x-elastic", new Effect(true, Map.of(), settings -> settings.elastic() != null, true, ELASTIC_TEST));
        effects.put(
                "x-elastic-buckets",
                new Effect(16, ELASTIC, settings -> settings.elastic().buckets(), 16, ELASTIC_TEST));
        effects.put(
                "x-hash-header",
                new Effect("h", ELASTIC, settings -> settings.elastic().hashHeader(), "h", ELASTIC_TEST));
        effects.put(
                "x-hash-property",
                new Effect(
                        "group_id", ELASTIC, settings -> settings.elastic().hashProperty(), "group_id", ELASTIC_TEST));
        effects.put(
                "x-bucket-prefetch",
                new Effect(5, ELASTIC, settings -> settings.elastic().bucketPrefetch(), 5, ELASTIC_TEST));
        effects.put(
                "x-member-grace",
                new Effect(5, ELASTIC, settings -> settings.elastic().graceMillis(), 5L, ELASTIC_TEST));
        effects.put(
                "x-member-ttl",
                new Effect(5, ELASTIC, settings -> settings.elastic().ttlMillis(), 5L, ELASTIC_TEST));
        effects.put(
                "x-balance",
                new Effect("free", ELASTIC, settings -> settings.elastic().balance(), Balance.FREE, ELASTIC_TEST));
        effects.put(
                "x-deduplication-window",
                new Effect(
                        5,
                        Map.of(),
                        settings -> settings.deduplication().windowMillis(),
                        5L,
                        "management.DeduplicationApiTest#aPolicyTurnsItOnAndIdsSurviveRestartsAndAPurge"));
        effects.put(
                "x-deduplication-header",
                new Effect(
                        "order",
                        Map.of("x-deduplication-window", 5),
                        settings -> settings.deduplication().ids().header(),
                        "order",
                        "management.DeduplicationApiTest#aQueueThatNamesAHeaderIgnoresAllOtherIds"));
        effects.put("x-delayed-retry-type", retry("all", RetrySettings::type, RetrySettings.Type.ALL));
        effects.put("x-delayed-retry-min", retry(5, RetrySettings::minMillis, 5L));
        effects.put("x-delayed-retry-max", retry(5, RetrySettings::maxMillis, 5L));
        effects.put("x-delayed-retry-multiplier", retry(1.5, RetrySettings::multiplier, 1.5));
        effects.put("x-on-delivery-limit", retry("pause", RetrySettings::pausesAtLimit, true));
        effects.put(
                "x-on-reject",
                new Effect(
                        "retry",
                        Map.of("x-delayed-retry-type", "all", "x-delayed-retry-min", 5),
                        QueueSettings::retriesRejects,
                        true,
                        "cluster.failover.RetriedRejectTest#*"));
        effects.put(
                "x-outage-detection",
                new Effect(
                        true,
                        ELASTIC,
                        rules -> rules.retry().incidents().probesOutages(),
                        true,
                        "broker.queue.OutageTest#*"));
        effects.put(
                "x-delivery-rate", limit("5/s", settings -> settings.limits().rate(), new Rate(5, 1_000)));
        effects.put("x-max-unacked", limit(5, settings -> settings.limits().maxUnacked(), 5));
        effects.put(
                "x-expected-wait",
                new Effect(5, Map.of(), QueueSettings::expectedWaitMillis, 5L, "broker.queue.RingQueueMeterTest#*"));
        effects.put("x-tenant-header", tenants("account", ELASTIC, TenantSettings::header, "account"));
        effects.put("x-tenant-word", tenants(2, ELASTIC, TenantSettings::word, 2));
        effects.put(
                "x-tenant-rate",
                tenants("5/m", TENANTS, all -> all.defaults().limits().rate(), new Rate(5, 60_000)));
        effects.put(
                "x-tenant-max-unacked",
                tenants(5, TENANTS, all -> all.defaults().limits().maxUnacked(), 5));
        effects.put(
                "x-tenant-max-length", tenants(5, TENANTS, all -> all.defaults().maxLength(), 5));
        return effects;
    }

    /** These arguments are validated, but are not part of a queue's settings. */
    private static final Set<String> CHECKED_ONLY = Set.of("x-queue-mode", "x-queue-version", "x-queue-leader-locator");

    /** The policy keys whose effect is not in a queue's settings. */
    private static final Map<String, String> OTHER_KEYS = Map.of(
            "alternate-exchange", "conformance.RoutingTest#*",
            "target-group-size", "broker.catalog.ReplicaDecisionsTest#theTargetGroupSizeIsTheLargerOfArgumentAndPolicy",
            "member-placement-tag", "broker.catalog.ZonesTest#*",
            "queue-leader-locator", "broker.catalog.QueueLocatorTest#*",
            "queue-master-locator", "broker.catalog.QueueLocatorTest#aPolicySpreadsQueuesWithoutALocatorArgument");

    /** These place replicas, and are no part of a queue's {@link QueueSettings}. {@link #OTHER_KEYS} names their tests. */
    private static final Set<String> OF_REPLICAS =
            Set.of(GroupSize.INITIAL, GroupSize.TARGET, PlacementTag.ARGUMENT, "x-" + LocatorArgument.MASTER);

    @Test
    void everyArgumentOfAQueueIsListed() {
        Set<String> listed = new TreeSet<>(arguments().keySet());
        listed.addAll(CHECKED_ONLY);
        assertThat(listed)
                .containsExactlyInAnyOrderElementsOf(Stream.concat(
                                Stream.of(QueueSetting.values())
                                        .map(QueueSetting::argument)
                                        .filter(name -> !OF_REPLICAS.contains(name)),
                                Stream.of(ArgumentChecks.MODE, ArgumentChecks.VERSION))
                        .toList());
    }

    static Stream<String> argumentNames() {
        return arguments().keySet().stream();
    }

    @ParameterizedTest
    @MethodSource("argumentNames")
    void anArgumentHasItsEffect(String name) throws ReflectiveOperationException {
        Effect effect = effect(arguments(), name);
        Map<String, Object> with = new HashMap<>(effect.with);
        QueueSettings before = settings("before", with);
        with.put(name, effect.value);
        QueueSettings after = settings("after", with);
        assertThat(effect.rule.apply(before)).isNotEqualTo(effect.expected);
        assertThat(effect.rule.apply(after)).isEqualTo(effect.expected);
        requireTest(effect.test);
    }

    /** The policy keys with an effect on queues, each mapped to the effect of the equivalent argument. */
    private static Map<String, Effect> policyKeys() {
        Map<String, Effect> effects = new LinkedHashMap<>();
        arguments().forEach((name, effect) -> {
            String key = name.substring("x-".length());
            if (QueueSetting.ofPolicyKey(key) != null) {
                effects.put(key, effect);
            }
        });
        return effects;
    }

    @Test
    void everyPolicyKeyIsListed() {
        Set<String> listed = new TreeSet<>(policyKeys().keySet());
        listed.addAll(OTHER_KEYS.keySet());
        listed.remove(Policy.ALTERNATE_EXCHANGE);
        List<String> keys = Stream.of(QueueSetting.values())
                .filter(setting -> setting.rule().precedence() != null)
                .map(QueueSetting::key)
                .toList();
        assertThat(listed).containsExactlyInAnyOrderElementsOf(keys);
        assertThat(Policy.keysWithoutEffect()).doesNotContainAnyElementsOf(keys);
    }

    static Stream<String> policyKeyNames() {
        return policyKeys().keySet().stream();
    }

    @ParameterizedTest
    @MethodSource("policyKeyNames")
    void aPolicyKeyHasItsEffect(String key) {
        Effect effect = effect(policyKeys(), key);
        Map<String, Object> with = new HashMap<>(effect.with);
        QueueSettings before = settings("q", with);
        assertThat(effect.rule.apply(before)).isNotEqualTo(effect.expected);
        catalog.run(new Command.SetPolicy(
                CatalogUnderTest.V, Policy.of("p", "^q$", Policy.Target.QUEUES, 0, Map.of(key, effect.value), false)));
        assertThat(effect.rule.apply(catalog.vhost().requireQueue("q").settings()))
                .isEqualTo(effect.expected);
    }

    @Test
    void anAlternateExchangeHasItsEffect() throws ReflectiveOperationException {
        catalog.run(new Command.SetPolicy(
                CatalogUnderTest.V,
                Policy.of("p", "^amq.direct$", Policy.Target.ALL, 0, Map.of("alternate-exchange", "ae"), false)));
        assertThat(catalog.vhost().requireExchange("amq.direct").alternate()).isEqualTo("ae");
        requireTest("conformance.RoutingTest#*");
    }

    private static final Map<String, String> EXCHANGE_ARGUMENTS = Map.of(
            "alternate-exchange",
            "conformance.RoutingTest#anAlternateExchangeGetsUnroutableMessages",
            "hash-header",
            "conformance.ConsistentHashTest#aHeaderOrAPropertyCanBeHashedInsteadOfTheRoutingKey",
            "x-hash-on",
            "conformance.ConsistentHashTest#argumentAliasesAreAccepted",
            "hash-property",
            "conformance.ConsistentHashTest#aHeaderOrAPropertyCanBeHashedInsteadOfTheRoutingKey",
            "hash-algorithm",
            "conformance.ConsistentHashTest#theRabbitmqAlgorithmPlacesEveryKeyAsRabbitmqDoes",
            "hash-seed",
            "management.HashSeedTest#nestedRingsWithDifferentSeedsFeedEveryQueue",
            "x-algorithm",
            "conformance.ConsistentHashTest#argumentAliasesAreAccepted");

    @Test
    void everyArgumentOfAnExchangeIsListed() {
        Set<String> listed = new TreeSet<>(ConsistentHashExchange.ARGUMENTS);
        listed.add("alternate-exchange");
        assertThat(EXCHANGE_ARGUMENTS.keySet()).isEqualTo(listed);
    }

    /** The message properties that the broker acts on. It passes all properties on to consumers. */
    private static final Map<String, String> PROPERTIES = Map.of(
            "headers", "conformance.RoutingTest#xMatchAllRequiresEveryHeader",
            "deliveryMode", "broker.queue.ConfirmTest#transientMessageIsConfirmedAtOnceAndNotStored",
            "priority", "conformance.ConsumerTest#aPriorityQueueServesTheHighestFirst",
            "correlationId", "conformance.UniformityTest#correlationIdsAreSpreadByWeight",
            "replyTo", "conformance.DirectReplyToTest#aReplyComesStraightToTheChannelThatAsked",
            "expiration", "conformance.ExpiryTest#aMessageExpiresByItsOwnExpiration",
            "messageId", "conformance.UniformityTest#messageIdsAreSpreadByWeight",
            "timestamp", "conformance.UniformityTest#timestampsAreSpreadByWeight",
            "userId", "conformance.MessageTest#anotherUsersIdIsRefused");

    private static final Set<String> CARRIED = Set.of("contentType", "contentEncoding", "type", "appId", "clusterId");

    @Test
    void everyPropertyOfAMessageIsListed() throws ReflectiveOperationException {
        Set<String> listed = new TreeSet<>(PROPERTIES.keySet());
        listed.addAll(CARRIED);
        assertThat(MessageProperties.class.getRecordComponents())
                .extracting(RecordComponent::getName)
                .containsExactlyInAnyOrderElementsOf(listed);
        requireTest("conformance.MessageTest#allPropertiesArriveUnchanged");
    }

    private static final Map<String, String> HEADERS = Map.of(
            "CC", "conformance.RoutingTest#aMessageIsAlsoRoutedByItsCcKeys",
            "BCC", "conformance.RoutingTest#theBccHeaderIsRemoved",
            "x-death", "conformance.DeadLetterTest#aCycleWithoutARejectionDropsTheMessage",
            "x-delivery-count", "conformance.QuorumQueueTest#*");

    private static final Map<String, String> BINDING_ARGUMENTS =
            Map.of("x-match", "conformance.RoutingTest#xMatchAnyRequiresOneHeader");

    private static final Map<String, String> CONSUMER_ARGUMENTS =
            Map.of("x-priority", "conformance.ConsumerTest#aHigherPriorityIsServedFirst");

    private static final Map<String, String> CAPABILITIES = Map.of(
            "authentication_failure_close", "conformance.ConnectionTest#aWrongPasswordIsRefusedWithAnError",
            "consumer_cancel_notify", "conformance.ConsumerTest#consumersAreCancelledWhenTheirQueueIsDeleted",
            "connection.blocked", "conformance.BackPressureTest#publishersAreBlockedWhileConsumersContinue");

    static Stream<Map.Entry<String, String>> restOfWhatIsActedOn() {
        return Stream.of(
                        OTHER_KEYS,
                        EXCHANGE_ARGUMENTS,
                        PROPERTIES,
                        HEADERS,
                        BINDING_ARGUMENTS,
                        CONSUMER_ARGUMENTS,
                        CAPABILITIES)
                .flatMap(effects -> effects.entrySet().stream());
    }

    @ParameterizedTest
    @MethodSource("restOfWhatIsActedOn")
    void everySettingThatTheBrokerActsOnHasATest(Map.Entry<String, String> effect) throws ReflectiveOperationException {
        requireTest(effect.getValue());
    }

    private QueueSettings settings(String queue, Map<String, Object> arguments) {
        catalog.run(new Command.DeclareQueue(
                CatalogUnderTest.V, queue, true, false, false, FieldTable.of(arguments), CatalogUnderTest.CONNECTION));
        return catalog.vhost().requireQueue(queue).settings();
    }

    private static Effect effect(Map<String, Effect> effects, String name) {
        Effect effect = effects.get(name);
        if (effect == null) {
            throw new AssertionError(name + " is not listed");
        }
        return effect;
    }

    /** Checks that the named test exists; * stands for any test of the class. */
    private static void requireTest(String test) throws ReflectiveOperationException {
        int at = test.indexOf('#');
        String method = test.substring(at + 1);
        assertThat(Arrays.stream(Class.forName("io.jumpmq." + test.substring(0, at))
                                .getDeclaredMethods())
                        .filter(tested -> method.equals("*") || tested.getName().equals(method))
                        .filter(tested -> tested.isAnnotationPresent(Test.class)
                                || tested.isAnnotationPresent(ParameterizedTest.class)))
                .as(test)
                .isNotEmpty();
    }
}
