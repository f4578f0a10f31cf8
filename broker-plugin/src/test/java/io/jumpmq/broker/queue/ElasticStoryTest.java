package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.OvertakingModel.Promise;
import io.jumpmq.broker.queue.OvertakingScenario.Limit;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.simulation.Seeds;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An elastic queue keeps the invariants of {@link ElasticModel} and {@link OvertakingModel}, whatever its consumers,
 * operators and leaders do.
 */
class ElasticStoryTest {
    @Test
    @Tag("story")
    void theInvariantsHoldForOneSeed() {
        Seeds.one().run(ElasticStory::new);
    }

    @Test
    @Tag("slow")
    void theInvariantsHoldThroughThousandsOfMembershipEvents() {
        run(Seeds.from(1, 30), 5_000);
    }

    /** The first seed stops a whole bucket for lack of memory. In the others, a fatal message yields its tenant's trial. */
    @Tag("slow")
    @ParameterizedTest
    @ValueSource(longs = {200_004, 200_146, 200_176})
    void theInvariantsHoldInRareStates(long seed) {
        run(new Seeds(seed, 1), 0);
    }

    @Test
    @Tag("story")
    void nothingIsOvertakenWithoutABoundForOneSeed() {
        Seeds.one().run(OvertakingStory::new);
    }

    @Test
    @Tag("slow")
    void nothingIsOvertakenWithoutABound() {
        runUnderBacklogs(Seeds.from(1, 40));
    }

    /**
     * In the first seed, a due retry is on disk, while its tenant is at its rate and always has another message in memory. In the
     * second, a flood has a line in a bucket that the worker holds, while its older lines are in the pool.
     */
    @Tag("slow")
    @ParameterizedTest
    @ValueSource(longs = {820_096, 821_215})
    void nothingIsOvertakenInRareStates(long seed) {
        new Seeds(seed, 1).run(OvertakingStory::new);
    }

    @Test
    @Tag("story")
    void onlyPoisonMessagesReachADeliveryLimitForOneSeed() {
        Seeds.one().run(LimitStory::new);
    }

    @Test
    @Tag("slow")
    void onlyPoisonMessagesReachADeliveryLimit() {
        Seeds.from(1, 100)
                .run(
                        LimitStory::new,
                        counts -> assertThat(List.of(
                                        LimitStory.OUTAGES,
                                        LimitStory.LOOKAHEADS,
                                        LimitStory.FALSE_OUTAGES,
                                        LimitStory.DEEP_POISON,
                                        LimitStory.FEW_POISON))
                                .allMatch(event -> counts.of(event) > 0));
    }

    @SuppressWarnings("SystemOut")
    private static void runUnderBacklogs(Seeds seeds) {
        seeds.run(OvertakingStory::new, counts -> {
            System.out.println(counts);
            Stream.of(
                            Stream.of("loads", "restarts", "failovers"),
                            Stream.of(Promise.values()).map(promise -> promise.text),
                            Stream.of(Balance.values()).map(balance -> "stories by " + balance.text()),
                            Stream.of(Limit.values()).map(limit -> "stories with the limit " + limit))
                    .flatMap(events -> events)
                    .forEach(event -> assertThat(counts.of(event)).as(event).isPositive());
        });
    }

    @SuppressWarnings("SystemOut")
    private static void run(Seeds seeds, int membershipEvents) {
        seeds.run(ElasticStory::new, counts -> {
            System.out.println(counts);
            assertThat(counts.of(ElasticStory.MEMBERSHIP)).isGreaterThanOrEqualTo(membershipEvents);
            for (String event : List.of(
                    "hand-overs that wait",
                    "moves by load",
                    "moves by auto",
                    "deliveries by free",
                    "deliveries of tenants after a change of leader",
                    "due retries",
                    "retried rejects",
                    "deaths without a body",
                    "trials",
                    "failed trials",
                    "trials of suspected tenants",
                    "trials that time out",
                    "deliveries beside a trial",
                    "consumers that prepare for a trial",
                    "suspects set aside",
                    "suspects after the search",
                    "RETRY DONE",
                    "RESUME DONE",
                    "SKIP DONE",
                    "pauses across leaders",
                    "duplicates",
                    "copies",
                    "repeated copies",
                    "loads",
                    "gets",
                    "gets with tenants",
                    "more lines than the limit",
                    "more tenants than numbers",
                    "more tenants than are remembered",
                    "buckets held for lack of memory",
                    "members that lend",
                    "PAUSE TOO_MANY_KEYS",
                    "buckets at the limit on keys in flight",
                    "loads at the limit",
                    "drains",
                    "previews",
                    "tables compared",
                    "moves",
                    "crashes",
                    "claims",
                    "claims without a message",
                    "expired",
                    "maxlen",
                    "rejected",
                    "delivery_limit")) {
                assertThat(counts.of(event)).as(event).isPositive();
            }
        });
    }
}
