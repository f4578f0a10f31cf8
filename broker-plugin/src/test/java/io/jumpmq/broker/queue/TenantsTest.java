package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.StateSlot;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.DeliveryLimits;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.tenant.Tenants;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how an elastic queue names, numbers and stores its tenants, and what happens beyond its limits on them. */
class TenantsTest {
    private final BucketLog log = new BucketLog();
    private final ArrayDeque<Delivery> buffer = new ArrayDeque<>();
    private final Map<String, Integer> published = new HashMap<>();
    private final Map<String, Integer> consumed = new HashMap<>();
    private QueueUnderTest test = start(TenantRules.DEFAULT);
    private QueueConsumer consumer;

    private QueueUnderTest start(TenantRules defaults) {
        return new QueueUnderTest(rules(defaults, Map.of()), log);
    }

    private static Rules rules(TenantRules defaults, Map<String, TenantRules> overridden) {
        TenantSettings tenants = new TenantSettings("account", 0, defaults, overridden);
        ElasticSettings elastic =
                new ElasticSettings(4_096, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), Balance.KEYS, tenants);
        return Rules.plain().durable().elastic(elastic);
    }

    private void failOver() {
        long next = test.queue.nextPosition();
        test.queue.abandon();
        log.answers.clear();
        buffer.clear();
        test = start(TenantRules.DEFAULT);
        test.queue.recover(log.recovered(-1), test.now, () -> {});
        test.queue.publishFrom(next);
        test.queue.tick(test.now);
    }

    private void join(int prefetch) {
        consumer = new QueueConsumer(
                test.channel, new Subscription("c", false, false, prefetch, false, 0, new MemberOptions("m", 1, 0)));
        test.queue.add(consumer, test.now);
    }

    /** Publishes a message whose body has its tenant, its key, and its number within that key. */
    private boolean publish(String tenant, String key) {
        String name = tenant + " " + key;
        Message plain = Letter.of(name + " " + (published.getOrDefault(name, 0) + 1))
                .key(key)
                .persistent()
                .message();
        boolean isAccepted =
                test.queue.publish(plain.with(plain.header().with("account", tenant)), null, false, null, test.now);
        published.merge(name, isAccepted ? 1 : 0, Integer::sum);
        return isAccepted;
    }

    private void receive() {
        do {
            while (!log.answers.isEmpty() && buffer.isEmpty() && consumer.unacknowledged() == 0) {
                test.queue.loaded(log.answers.remove(), test.now);
            }
            for (Delivery delivery : test.channel.taken()) {
                buffer.add(delivery);
                test.queue.written(consumer, delivery.message().footprint(), test.now);
            }
        } while (buffer.size() < consumer.unacknowledged());
    }

    /** Acknowledges up to this many messages, checks each key's order, and returns their tenants. */
    private List<String> consume(int most) {
        List<String> tenants = new ArrayList<>();
        for (receive(); tenants.size() < most && !buffer.isEmpty(); receive()) {
            Delivery delivery = buffer.remove();
            String[] words = RecordingChannel.body(delivery).split(" ", -1);
            assertThat(consumed.merge(words[0] + " " + words[1], 1, Integer::sum))
                    .isEqualTo(Integer.parseInt(words[2]));
            tenants.add(words[0]);
            test.queue.acknowledge(delivery, test.now);
            test.pass(0); // Further keys become due.
        }
        return tenants;
    }

    private void assertAllIsConsumedInOrder() {
        consume(Integer.MAX_VALUE);
        assertThat(consumed.equals(published)).isTrue();
        assertThat(log.kept).isEmpty();
        test.queue.pageOut(0); // Forgets the idle tenants.
        assertThat(test.queue.statistics().footprint()).isZero();
    }

    @Test
    void equalKeysOfTwoTenantsAreDifferentKeys() {
        List.of("a", "a/x", "a%2Fx", "").forEach(tenant -> publish(tenant, "k"));
        publish("a", "x/k");
        test.queue.keys().pause("a%2Fx/k".getBytes(UTF_8), test.now);
        join(10);

        assertThat(consume(10)).containsExactlyInAnyOrder("a", "a", "a%2Fx", "");
    }

    @Test
    void aRetirementFetchesMessagesBeyondTheTenantsLimits() {
        test = start(new TenantRules(1, new DeliveryLimits(Rate.parse("1/h"), 1), 100, TenantRules.NOT_PAUSED));
        IntStream.range(0, 3).forEach(i -> publish("a", "k" + i));
        assertThat(test.queue.get(false, test.now)).isNotNull();
        assertThat(test.queue.get(false, test.now)).isNull();

        test.queue.pauseConsumers(true, test.now);
        assertThat(test.drain()).hasSize(2);
    }

    @Test
    void theLengthLimitRefusesOnlyTheFullTenantAndLongNamesStayDistinct() {
        test = start(new TenantRules(1, DeliveryLimits.NONE, 1, TenantRules.NOT_PAUSED));
        String name = "x".repeat(300);

        assertThat(List.of(publish(name + 1, "k"), publish(name + 1, "j"), publish(name + 2, "k")))
                .containsExactly(true, false, true);
    }

    @Test
    void aNewWeightAppliesToTheMessagesThatAlreadyWait() {
        IntStream.range(0, 4_000).forEach(i -> publish(i % 2 == 0 ? "a" : "b", "k" + i));
        join(1);
        TenantRules heavy = new TenantRules(4, DeliveryLimits.NONE, DeliveryLimits.UNLIMITED, TenantRules.NOT_PAUSED);
        test.queue.update(rules(TenantRules.DEFAULT, Map.of("b", heavy)).settings(), test.now);
        for (int second = 0; second < 3; second++) {
            consume(10);
            test.pass(1_000);
            test.queue.reviewConsumers(test.now);
        }

        assertThat(consume(100)).filteredOn("b"::equals).hasSizeBetween(70, 90);
    }

    @Test
    @Tag("slow")
    void aTenantWithMoreFailingKeysThanCanBeParkedStopsOnlyItself() {
        RetrySettings slow = new RetrySettings(RetrySettings.Type.ALL, 60_000, 60_000, RetrySettings.LINEAR, false);
        test = new QueueUnderTest(rules(TenantRules.DEFAULT, Map.of()).retry(slow), log);
        test.output.keyMemory = () -> test.queue.keys().figures().parkedKeys() < 10_000;
        IntStream.range(0, 20_000).forEach(i -> publish("bad", "k" + i));
        join(1);
        for (receive(); !buffer.isEmpty(); receive()) {
            test.queue.settle(Settlement.NACK, List.of(buffer.remove()), test.now);
        }
        assertThat(test.queue.keys().figures().heldBuckets()).isGreaterThan(3_000);

        IntStream.range(0, 100).forEach(i -> publish("good", "k" + i));
        assertThat(consume(1_000)).hasSize(100).containsOnly("good");
        test.pass(60_000);
        assertAllIsConsumedInOrder();
    }

    @Test
    void aNewLeaderFindsASmallTenantWithoutReadingTheFlood() {
        IntStream.range(0, 30_000).forEach(i -> publish("flood", "k" + i % 5_000));
        publish("small", "k");
        failOver();
        join(1);

        assertThat(consume(3)).contains("small");
        assertThat(log.messagesRead).isLessThan(10_000);
        publish("flood", "k4999");
        assertAllIsConsumedInOrder();
    }

    @Test
    void anOperatorFindsAKeysMessageBeforeItIsSorted() {
        IntStream.range(0, 20_000).forEach(i -> publish("flood", "k"));
        publish("small", "k");
        failOver();
        List<KeyControl.Found> found = new ArrayList<>();

        test.queue.keys().find("small/k".getBytes(UTF_8), KeyOperations.ANY_POSITION, found::add);

        assertThat(found.get(0).message().message().body()).asString(UTF_8).isEqualTo("small k 1");
    }

    @Test
    void lostNamesCostNoMessageAndNoOrder() {
        IntStream.range(0, 100).forEach(i -> publish("t" + i % 5, "k"));
        log.states.values().removeIf(StateSlot.TENANTS::has);
        failOver();
        IntStream.range(0, 100).forEach(i -> publish("t" + i % 7, "k"));
        join(1);
        consume(50);
        IntStream.range(0, 100).forEach(i -> publish("t" + i % 9, "k"));
        failOver();
        join(1);

        assertAllIsConsumedInOrder();
    }

    @Test
    void idleTenantsGiveUpTheirNumbers() {
        join(1);
        for (int i = 0; i < 20_000; i++) {
            publish("t" + i, "k");
            consume(1);
        }
        test.queue.remove(consumer, test.now);
        IntStream.range(0, 200).forEach(i -> publish("t" + i % 100, "k"));
        assertThat(log.kept.values()).allMatch(stored -> stored.bucket() < 17_000);
        failOver();
        IntStream.range(0, 100).forEach(i -> publish("t" + i, "k"));
        join(1);

        assertAllIsConsumedInOrder();
    }

    @Test
    void whenMemoryIsShortAnIdleTenantGoesUnlessItMustStillWaitForItsRate() {
        TenantRules limited = new TenantRules(1, new DeliveryLimits(Rate.parse("1/h"), 1), 100, TenantRules.NOT_PAUSED);
        test = new QueueUnderTest(rules(TenantRules.DEFAULT, Map.of("limited", limited)), log);
        join(1_000);
        publish("limited", "k");
        IntStream.range(0, 100).forEach(i -> publish("t" + i, "k"));
        consume(101);
        assertThat(test.queue.statistics().pageableBytes()).isGreaterThan(50_000);

        test.queue.pageOut(10_000);
        publish("limited", "k");

        assertThat(test.queue.statistics().footprint()).isLessThan(10_000);
        assertThat(consume(1)).isEmpty();
    }

    @Test
    @Tag("slow")
    void tooManyTenantsAndLinesLoseNeitherMessagesNorOrder() {
        int tenants = Tenants.NO_NUMBER + 100;
        IntStream.range(0, 40_000).forEach(i -> publish("t" + i % 10, "k" + i));
        IntStream.range(0, tenants).forEach(i -> publish("t" + i, "k"));
        IntStream.range(0, 40_000).forEach(i -> publish("t" + i % 20, "k" + i));
        assertThat(test.queue.figures().pagedOut()).isPositive();
        join(10);
        consume(1_000);
        IntStream.range(tenants - 200, tenants + 200).forEach(i -> publish("t" + i, "k"));
        failOver();
        IntStream.range(tenants - 200, tenants + 200).forEach(i -> publish("t" + i, "k"));
        join(10);

        assertAllIsConsumedInOrder();
    }
}
