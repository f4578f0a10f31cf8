package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.ElasticSettings.PER_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.MemberOptions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Consumers, gets and AMQP 1.0 drains wait for a message on disk only until it is loaded. */
class LoadWaitsTest {
    enum Type {
        CLASSIC,
        ELASTIC,
        FREE,
        TENANTS;

        Rules rules() {
            return switch (this) {
                case CLASSIC -> Rules.plain().durable().deadLettering();
                case ELASTIC -> KeyedQueue.elastic();
                case FREE -> KeyedQueue.elastic(PER_KEY, Balance.FREE);
                case TENANTS -> KeyedQueue.withTenants(Balance.KEYS, Map.of());
            };
        }
    }

    /** A queue that a new leader has recovered, so that all its messages are on disk. */
    private static KeyedQueue onDisk(Type type, String... names) {
        KeyedQueue test = new KeyedQueue(type.rules());
        test.publish(names);
        return test.failOver(type.rules());
    }

    /** As {@link #onDisk}, with a damaged message that the queue must not skip. */
    private static KeyedQueue unreadable(Type type, String name) {
        KeyedQueue test = new KeyedQueue(type.rules());
        test.publish(name);
        test.log.damaged.add(test.log.kept.firstKey());
        test.log.stopsAtDamage = true;
        return test.failOver(type.rules());
    }

    @ParameterizedTest
    @EnumSource
    void aGetWaitsUntilTheNextMessageIsLoaded(Type type) {
        KeyedQueue test = onDisk(type, "a");
        assertThat(test.get()).isNull();

        assertThat(test.queue.awaitsLoad(true, test.now())).isTrue();
        assertThat(test.queue.isLoading()).isTrue();
        test.answerLoads();

        assertThat(test.queue.isLoading()).isFalse();
        assertThat(test.queue.awaitsLoad(true, test.now())).isFalse();
        assertThat(test.get()).isEqualTo("a");
        assertThat(test.queue.awaitsLoad(true, test.now())).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void aGetLoadsAMessageThatThisLeaderHasPagedOut(Type type) {
        KeyedQueue test = new KeyedQueue(type.rules());
        test.publish("a");
        test.queue.pageOut(0);

        assertThat(test.queue.awaitsLoad(true, test.now())).isTrue();
        test.answerLoads();

        assertThat(test.get()).isEqualTo("a");
    }

    /** A tenant's long backlog of one key, and behind it another key, whose bucket the new leader does not know yet. */
    private static KeyedQueue withUnsortedBacklog() {
        KeyedQueue test = new KeyedQueue(Type.TENANTS.rules());
        test.publishMany("t.a:", 50);
        test.publish("t.b");
        test = test.failOver(Type.TENANTS.rules());
        test.output.keepBytes = 4_000;
        return test;
    }

    @Test
    void aGetReadsOnUntilItFindsAKeyOfATenantThatIsNotBusy() {
        KeyedQueue test = withUnsortedBacklog();

        for (String expected : List.of("t.a:1", "t.b")) {
            while (test.queue.awaitsLoad(true, test.now())) {
                assertThat(test.log.answers).isNotEmpty();
                test.answerLoads();
            }
            assertThat(test.get()).isEqualTo(expected);
        }
    }

    @Test
    void aGetDoesNotWaitForATenantsMessageThatCannotBeRead() {
        KeyedQueue test = unreadable(Type.TENANTS, "t.a");
        test.publish("other.a:1", "other.a:2");
        test.queue.moves().take(test.log.kept.lastEntry().getValue(), test.now());

        test.answerLoads();

        assertThat(test.queue.awaitsLoad(true, test.now())).isFalse();
    }

    @Test
    void aTenantsBacklogIsSortedAlthoughNoConsumerHasCapacity() {
        KeyedQueue test = withUnsortedBacklog();
        test.join("m", 1);
        test.answerLoads();

        assertThat(test.log.messagesRead).isGreaterThanOrEqualTo(51);
        assertThat(test.work(3)).contains("t.b");
    }

    @ParameterizedTest
    @EnumSource(names = {"CLASSIC", "ELASTIC"})
    void aGetDoesNotWaitForAMessageThatCannotBeRead(Type type) {
        KeyedQueue test = unreadable(type, "a");
        test.queue.awaitsLoad(true, test.now());

        test.answerLoads();

        assertThat(test.queue.figures().stopped()).isTrue();
        assertThat(test.queue.awaitsLoad(true, test.now())).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void aConsumerGetsAWholeBacklogThroughManySmallLoads(Type type) {
        KeyedQueue test = onDisk(type, "a:1", "a:2", "a:3", "a:4", "a:5");
        test.log.maxMessages = 2;

        test.join("m", 1);

        assertThat(test.workOff()).containsExactly("a:1", "a:2", "a:3", "a:4", "a:5");
    }

    @ParameterizedTest
    @EnumSource
    void aLoadThatLacksMemoryStartsWhenTheQueueIsWoken(Type type) {
        KeyedQueue test = new KeyedQueue(type.rules());
        test.join("m", 1);
        test.publish("a", "b");
        test.queue.pageOut(0);
        test.output.hasMemory = false;
        assertThat(test.workOff()).startsWith("a");

        test.output.hasMemory = true;
        test.queue.tick(test.now());
        test.workOff();

        assertThat(test.log.kept).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aDrainWaitsForTheLoadAndThenReturnsTheUnusedCredit(Type type) {
        KeyedQueue test = onDisk(type, "a");
        QueueConsumer consumer = test.joinWithCredit("m");

        test.queue.credit(consumer, 3, true, test.now());
        assertThat(test.heard()).isEmpty();

        test.answerLoads();
        assertThat(test.heard()).containsExactly("m: a", "m returns 2");
    }

    @ParameterizedTest
    @EnumSource
    void aDrainEndsDuringALoadIfTheQueueIsPaused(Type type) {
        KeyedQueue test = onDisk(type, "a");
        test.queue.credit(test.joinWithCredit("m"), 3, true, test.now());

        test.queue.pause(QueueEntry.NEVER, test.now());

        assertThat(test.heard()).containsExactly("m returns 3");
    }

    @Test
    void aDrainDoesNotWaitForTheLoadOfAnotherMemberOrOfItsMembersActiveConsumer() {
        KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());
        test.join("busy", 1);
        QueueConsumer idle = test.joinWithCredit("idle");
        QueueConsumer standby = test.joinWithCredit("busy");
        test.giveTo("busy", "a");
        test.publish("a:1", "a:2");
        test.queue.pageOut(0);
        test.acknowledge("a:1");
        test.heard();

        test.queue.credit(idle, 3, true, test.now());
        test.queue.credit(standby, 2, true, test.now());

        assertThat(test.queue.isLoading()).isTrue();
        assertThat(test.heard()).containsExactly("idle returns 3", "busy returns 2");
    }

    @Test
    void aDrainOfAStandbyConsumerDoesNotWaitForTheLoadOfTheSingleActiveOne() {
        KeyedQueue test = new KeyedQueue(Type.CLASSIC.rules().singleActiveConsumer());
        test.publish("a");
        test.queue.pageOut(0);
        QueueConsumer active = test.joinWithCredit("active");
        QueueConsumer standby = test.joinWithCredit("standby");

        test.queue.credit(active, 3, true, test.now());
        test.queue.credit(standby, 2, true, test.now());

        assertThat(test.heard()).containsExactly("standby returns 2");
    }

    @Test
    void aDrainWaitsForTheReservationOfAssignmentNumbers() {
        KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());
        test.publish("a");
        QueueConsumer consumer =
                test.join(new Subscription("m", false, false, 0, true, 0, new MemberOptions("m", 1, 0, true)));
        test.queue.credit(consumer, 3, true, test.now());
        assertThat(test.heard()).isEmpty();

        test.log.untilSafe.remove().run();
        assertThat(test.output.wakes).isOne();
        test.queue.tick(test.now());

        assertThat(test.heard()).containsExactly("m: a", "m returns 2");
    }

    @ParameterizedTest
    @EnumSource
    void aConsumerWithoutCreditIsAskedForItOnceAndGetsItsMessagesWithIt(Type type) {
        KeyedQueue test = new KeyedQueue(type.rules());
        QueueConsumer consumer = test.joinWithCredit("m");

        test.publish("a", "b");
        assertThat(test.heard()).containsExactly("m wants credit");

        test.queue.credit(consumer, 1, false, test.now());
        assertThat(test.heard()).containsExactly("m: a", "m wants credit");
    }
}
