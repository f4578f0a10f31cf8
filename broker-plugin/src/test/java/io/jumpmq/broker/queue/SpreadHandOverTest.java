package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.stats.RingQueueStatus.HELD_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.backlog.SpreadLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.RingShares;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One queue of a ring with {@code x-spread-consumers} passes from the consumer "old" to "new", which has a higher priority. */
class SpreadHandOverTest {
    private static final long STEADY_MILLIS = 3_000;

    private final RingShares ring = new RingShares(Map.of("q", 1), SpreadLimits.DEFAULT);
    private QueueUnderTest test = spread(Rules.plain(), 0);

    private QueueUnderTest spread(Rules rules, long waitTimeoutMillis) {
        QueueUnderTest created = new QueueUnderTest(rules.singleActiveConsumer());
        created.queue.spreadBy(new RingShares.Place(ring, 0, waitTimeoutMillis), created.now);
        return created;
    }

    private QueueConsumer add(String tag, boolean noAck, int prefetch, boolean needsCredit) {
        QueueConsumer consumer = create(tag, noAck, prefetch, needsCredit);
        test.queue.add(consumer, test.now);
        return consumer;
    }

    private QueueConsumer create(String tag, boolean noAck, int prefetch, boolean needsCredit) {
        int priority = tag.equals("new") ? 1 : 0;
        return new QueueConsumer(
                test.channel,
                new Subscription(
                        tag,
                        noAck,
                        false,
                        prefetch,
                        needsCredit,
                        priority,
                        MemberOptions.DEFAULT,
                        (long) tag.hashCode() << 16));
    }

    /** Ticks only at deadlines, as a leader does. */
    private void pass(long millis) {
        long end = test.now + millis;
        for (int ticks = 0; test.queue.nextDeadline() <= end; ticks++) {
            assertThat(ticks).as("ticks").isLessThan(100);
            test.pass(Math.max(0, test.queue.nextDeadline() - test.now));
        }
        test.now = end;
    }

    /** The old consumer holds the returned deliveries, and the pause has just begun. */
    private List<Delivery> pause(int prefetch, String... held) {
        add("old", false, prefetch, false);
        test.publish(held);
        add("new", false, 0, false);
        pass(STEADY_MILLIS);
        test.channel.heard();
        return test.channel.taken();
    }

    private long millisUntilDelivery() {
        long since = test.now;
        test.channel.heard();
        test.publish("waiting");
        while (test.channel.events.isEmpty()) {
            assertThat(test.now - since).isLessThan(700_000);
            pass(10);
        }
        return test.now - since;
    }

    @Test
    void theNewConsumerGoesOnAtOnceWhenTheOldOneHasSettledAll() {
        List<Delivery> held = pause(0, "a", "b");
        test.publish("c");
        test.acknowledge(held.get(1));
        assertThat(test.channel.heard()).isEmpty();

        test.requeue(held.get(0));
        assertThat(test.channel.heard()).containsExactly("new: a", "new: c");
        assertThat(test.output.handOvers).isOne();
    }

    @Test
    void aStalledConsumerGetsDeliveriesAgainAndTheQueueTriesLaterForLonger() {
        pause(0, "a");
        pass(60_000); // No message waits, so the pause costs nothing.
        assertThat(millisUntilDelivery()).isEqualTo(1_000);
        assertThat(test.channel.heard()).containsExactly("old: waiting");

        long backOffMillis = 10_000;
        for (long stallMillis : new long[] {2_000, 4_000, 8_000, 8_000}) {
            pass(backOffMillis - 10);
            assertThat(millisUntilDelivery()).isZero();
            pass(10);
            assertThat(millisUntilDelivery()).isEqualTo(stallMillis);
            backOffMillis *= 2;
        }
    }

    @Test
    void aConsumerThatSettlesAllDuringTheBackOffIsReplacedAtOnce() {
        pause(0, "a").forEach(test.channel.deliveries::add);
        millisUntilDelivery();
        test.channel.taken().forEach(test::acknowledge);
        assertThat(test.queue.activeConsumer().tag()).isEqualTo("new");
    }

    @Test
    void aConsumerAtItsPrefetchLimitMayTakeAnyTimeUntilItRaisesTheLimit() {
        pause(1, "a", "b");
        pass(600_000);
        assertThat(test.channel.heard()).isEmpty();

        test.queue.setPrefetch(test.queue.activeConsumer(), 2, test.now);
        assertThat(test.channel.heard()).containsExactly("old: b");
    }

    @Test
    void aStallEndsWellBeforeTheConsumerTimeout() {
        test = spread(Rules.plain().timingOutAfter(1_000), 0);
        pause(0, "a");
        assertThat(millisUntilDelivery()).isEqualTo(260);
    }

    @Test
    void aStallEndsWellBeforeAnOrderedRingGivesUpItsWait() {
        test = spread(Rules.plain(), 1_000);
        pause(0, "a");
        assertThat(millisUntilDelivery()).isEqualTo(260);
    }

    @Test
    void thePauseEndsWhenTheNewConsumerLeaves() {
        add("old", false, 0, false);
        test.publish("a");
        QueueConsumer leaving = add("new", false, 0, false);
        pass(STEADY_MILLIS);
        test.publish("b");
        assertThat(test.channel.heard()).containsExactly("old: a");

        test.queue.remove(leaving, test.now);
        assertThat(test.channel.heard()).containsExactly("old: b");
    }

    @Test
    void thePauseEndsWhenThePolicyIsRemoved() {
        pause(0, "a");
        test.publish("b");
        test.queue.spreadBy(null, test.now);
        test.pass(0);
        assertThat(test.channel.heard()).containsExactly("old: b");
    }

    @Test
    void aConsumerThatCancelsDuringThePauseIsAwaitedBeyondIt() {
        List<Delivery> held = pause(0, "a");
        test.publish("b");
        test.queue.remove(test.queue.activeConsumer(), test.now);
        pass(900_000);
        assertThat(test.channel.heard()).isEmpty();

        test.acknowledge(held.get(0));
        assertThat(test.channel.heard()).containsExactly("new: b");
    }

    @ParameterizedTest
    @CsvSource({"3000, new", "5000, old"})
    void aSuccessorIsJudgedByItsChannelsReportAndNotByThatReportsAge(long stalledMillis, String active) {
        add("old", false, 0, false);
        Delivery held = deliver("a", "old: a");
        add("new", false, 0, false)
                .noteProgress(new ChannelProgress(ChannelProgress.Turn.ALL_WAIT, stalledMillis), test.now);
        pass(ChannelProgress.INTERVAL_MILLIS);

        test.acknowledge(held);

        assertThat(test.queue.activeConsumer().tag()).isEqualTo(active);
    }

    @Test
    void aLinkGetsTheQueueOnlyOnceItHasCredit() {
        add("old", false, 0, false);
        QueueConsumer link = add("new", false, 0, true);
        pass(60_000);
        test.channel.heard();
        test.acknowledge(deliver("a", "old: a"));

        test.queue.credit(link, 1, false, test.now);
        deliver("b", "new: b");
    }

    /** Returns the tags "a" and "b", and first the one that the rule gives the queue. */
    private List<String> byRank() {
        add("a", false, 0, false);
        add("b", false, 0, false);
        pass(STEADY_MILLIS);
        List<String> tags = test.queue.activeConsumer().tag().equals("a") ? List.of("a", "b") : List.of("b", "a");
        test = spread(Rules.plain(), 0);
        return tags;
    }

    @Test
    void aLinkThatResumesAtANewLeaderKeepsItsQueueAlthoughItsCreditComesLater() {
        List<String> tags = byRank();
        test.queue.join(create(tags.get(1), false, 0, false), test.now);
        test.queue.join(create(tags.get(0), false, 0, true), test.now);
        test.pass(0);
        assertThat(test.queue.activeConsumer().tag()).isEqualTo(tags.get(0));
    }

    @Test
    void aLinkWithoutCreditDoesNotTakeOverFromAConsumerThatHasLeft() {
        List<String> tags = byRank();
        QueueConsumer leaving = add("old", false, 0, false);
        test.publish("held");
        add(tags.get(1), false, 0, false);
        add(tags.get(0), false, 0, true);
        pass(STEADY_MILLIS);
        test.queue.remove(List.of(leaving), test.channel.taken(), test.now);
        assertThat(test.queue.activeConsumer().tag()).isEqualTo(tags.get(1));
    }

    @Test
    void aWorkerThatHangsDoesNotInheritAQueueWhileTheOthersAreAtLongJobs() {
        List<String> tags = byRank();
        QueueConsumer leaving = add("old", false, 0, false);
        test.publish("held");
        add(tags.get(0), false, 0, false)
                .noteProgress(new ChannelProgress(ChannelProgress.Turn.ALL_WAIT, 60_000), test.now);
        add(tags.get(1), false, 0, false)
                .noteProgress(new ChannelProgress(ChannelProgress.Turn.ALL_WAIT, 5_000), test.now);

        test.queue.remove(List.of(leaving), test.channel.taken(), test.now);

        assertThat(test.queue.activeConsumer().tag()).isEqualTo(tags.get(1));
    }

    private Delivery deliver(String body, String expected) {
        test.publish(body);
        assertThat(test.channel.heard()).containsExactly(expected);
        return test.channel.taken().get(0);
    }

    @Test
    void aConsumerWithAutomaticAcknowledgementKeepsItsQueueUntilItLeaves() {
        QueueConsumer old = add("old", true, 0, false);
        test.queue.written(old, deliver("a", "old: a").message().footprint(), test.now);
        add("new", true, 0, false);
        pass(60_000);
        deliver("b", "old: b");

        test.queue.remove(old, test.now);
        deliver("c", "new: c");
        assertThat(test.output.handOvers).isZero();
    }

    @Test
    void theSuccessorWaitsWhileACancelledConsumerFinishesItsPrefetchedMessages() {
        FeedingRing feeding = new FeedingRing("ring", message -> new byte[0]);
        List<Delivery> held = cancelOld("m".repeat(7).split(""));
        test.publish("waiting");
        for (Delivery delivery : held) {
            pass(8_000);
            test.queue.reviewOnRing(feeding, test.now);
            assertThat(test.queue.statistics().ringStatus()).isNull();
            assertThat(test.channel.heard()).isEmpty();
            test.acknowledge(delivery);
        }
        assertThat(test.channel.heard()).containsExactly("standby: waiting");
    }

    @Test
    void theSuccessorOutwaitsEveryTimeoutOfTheRingAndTheLongWaitIsReported() {
        test = spread(Rules.plain(), 20_000);
        FeedingRing feeding = new FeedingRing("ring", message -> new byte[0]);
        List<Delivery> held = cancelOld("a");
        test.publish("waiting");
        test.queue.reviewOnRing(feeding, test.now);

        pass(HELD_MILLIS);
        test.queue.reviewOnRing(feeding, test.now);
        assertThat(test.queue.statistics().ringStatus().hang()).isNotNull();
        pass(3_600_000);
        assertThat(test.channel.heard()).isEmpty();

        test.acknowledge(held.get(0));
        assertThat(test.channel.heard()).containsExactly("standby: waiting");
    }

    @Test
    void theSuccessorGoesOnAtOnceWhenACancelledConsumersChannelCloses() {
        List<Delivery> held = cancelOld("a");
        test.queue.remove(List.of(), held, test.now);
        assertThat(test.channel.heard()).containsExactly("standby: a");
    }

    /** The old consumer acknowledges one delivery after each of these times. It then holds another, and a pause begins. */
    private void pauseAfterJobs(long... jobMillis) {
        add("old", false, 0, false);
        for (long millis : jobMillis) {
            Delivery job = deliver("job", "old: job");
            pass(millis);
            test.acknowledge(job);
        }
        deliver("held", "old: held");
        add("new", false, 0, false);
        pass(STEADY_MILLIS);
    }

    @Test
    void aPauseWaitsTwiceAsLongAsTheConsumerHasRecentlyNeeded() {
        pauseAfterJobs(20_000, 100);
        assertThat(millisUntilDelivery()).isEqualTo(40_000);
    }

    @Test
    void aConsumerWithLongJobsAndRoomForMoreHandsOverAtTheFirstAttempt() {
        add("old", false, 20, false);
        test.publish("a", "b", "c", "d");
        List<Delivery> held = test.channel.taken();
        pass(10_000);
        test.acknowledge(held.get(0));
        add("new", false, 0, false);
        pass(STEADY_MILLIS);
        test.channel.heard();
        test.publish("waiting");
        for (Delivery delivery : held.subList(1, 4)) {
            pass(10_000);
            test.acknowledge(delivery);
        }
        assertThat(test.channel.heard()).containsExactly("new: waiting");
    }

    @Test
    void aLongJobIsForgottenAfterTenTimesItsLength() {
        pauseAfterJobs(
                LongStream.range(0, 102).map(i -> i == 0 ? 20_000 : 2_000).toArray());
        assertThat(millisUntilDelivery()).isEqualTo(4_000);
    }

    @Test
    void theLongestStallTakesTenMinutesAndATenthOfTheTime() {
        pauseAfterJobs(3_600_000);
        assertThat(millisUntilDelivery()).isEqualTo(600_000);
        pass(6_000_000 - 10);
        assertThat(millisUntilDelivery()).isZero();
    }

    @Test
    void theTimeInWhichAConsumerCollectsABatchDoesNotLengthenAPause() {
        add("old", false, 0, false);
        for (int i = 0; i < 50; i++) {
            pass(10_000);
            test.publish("m");
        }
        test.channel.taken().forEach(test::acknowledge);
        test.publish("held");
        add("new", false, 0, false);
        pass(STEADY_MILLIS);
        assertThat(millisUntilDelivery()).isEqualTo(1_000);
    }

    /** The old consumer has cancelled, and holds the returned deliveries. */
    private List<Delivery> cancelOld(String... held) {
        QueueConsumer old = add("old", false, 0, false);
        test.publish(held);
        add("standby", false, 0, false);
        test.queue.remove(old, test.now);
        test.channel.heard();
        return test.channel.taken();
    }

    @Test
    void aMessageThatWaitsForAHandOverIsNotLate() {
        FeedingRing feeding = new FeedingRing("ring", message -> new byte[0]);
        List<Delivery> held = pause(0, "m".repeat(45).split(""));
        test.publish("waiting");
        for (Delivery delivery : held) {
            pass(900);
            test.queue.reviewOnRing(feeding, test.now);
            assertThat(test.queue.statistics().ringStatus()).isNull();
            test.acknowledge(delivery);
        }
        assertThat(test.channel.heard()).containsExactly("new: waiting");
    }
}
