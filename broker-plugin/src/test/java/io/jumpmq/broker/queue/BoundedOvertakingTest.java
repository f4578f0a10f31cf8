package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.OvertakingScenario.Episode.CRASHES;
import static io.jumpmq.broker.queue.OvertakingScenario.Episode.FAILURES;
import static io.jumpmq.broker.queue.OvertakingScenario.Episode.QUIET_KEYS;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.OvertakingModel.Promise;
import io.jumpmq.broker.queue.OvertakingScenario.Episode;
import io.jumpmq.broker.queue.OvertakingScenario.Flood;
import io.jumpmq.broker.queue.OvertakingScenario.Limit;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the {@link OvertakingStory} in the scenarios in which a message is most easily left behind a backlog. */
class BoundedOvertakingTest {
    private Balance balance = Balance.AUTO;
    private boolean hasTenants = true;
    private Limit limit = Limit.NONE;
    private int workers = 1;
    private int handlers = 1;
    private int prefetch = 2;
    private int longJobs;
    private long keepBytes = Long.MAX_VALUE;
    private boolean changesLeader;

    @Test
    void aDueRetryPassesItsTenantsBacklog() {
        run(FAILURES, Promise.RETRY, new Flood("a", 0), new Flood("b", 1));
    }

    @Test
    void aSuspectPassesItsTenantsBacklog() {
        prefetch = 20;
        run(CRASHES, Promise.SUSPECT, new Flood("a", 0), new Flood("b", 1));
    }

    @Test
    void aReturnedMessageKeepsItsPlaceEvenInALongLine() {
        KeyedQueue test = new KeyedQueue(KeyedQueue.elastic());
        test.shareBucket("first", "second");
        test.publish("backlog0", "first:0", "second:0");
        test.publishMany("first:", 10);
        test.publishMany("backlog", 100);
        QueueConsumer crashed = test.join("crashed", 10);
        assertThat(test.received()).contains("first:0", "second:0");
        test.cancel(crashed);
        for (String name = test.oldest(); name != null; name = test.oldest()) {
            test.settle(Settlement.DEPARTURE, name);
        }

        test.join("next", 1);

        assertThat(test.work(10)).contains("first:0", "second:0");
    }

    @Test
    void afterAChangeOfLeaderAQuietKeyPassesItsTenantsBacklog() {
        changesLeader = true;
        run(QUIET_KEYS, Promise.QUIET_KEY, new Flood("a", 1), new Flood("b", 0));
    }

    @Test
    void aQuietKeyPassesHotKeysWhoseBacklogsAreEquallyLong() {
        hasTenants = false;
        run(QUIET_KEYS, Promise.QUIET_KEY, new Flood("a", 12));
    }

    @Test
    void aQuietKeyPassesThePagedOutBacklogOfAHotKeyInItsBucket() {
        keepBytes = 0;
        prefetch = 1;
        run(QUIET_KEYS, Promise.NEIGHBOUR, new Flood("a", 6));
    }

    @ParameterizedTest
    @EnumSource(names = {"TENANT_MAX_UNACKED", "TENANT_RATE"})
    void aHotKeyDoesNotKeepAllDeliveriesOfItsLimitedTenant(Limit ofTenant) {
        limit = ofTenant;
        workers = 3;
        prefetch = 20;
        run(QUIET_KEYS, Promise.QUIET_KEY, new Flood("a", 2));
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "AUTO"})
    void aWorkerWithLongJobsGetsItsTurnsAtTheQueuesLimit(Balance chosen) {
        balance = chosen;
        hasTenants = false;
        limit = Limit.QUEUE_MAX_UNACKED;
        workers = 2;
        handlers = 6;
        prefetch = 20;
        longJobs = 2;
        run(QUIET_KEYS, Promise.QUIET_KEY, new Flood("a", 12));
    }

    @ParameterizedTest
    @EnumSource(names = {"KEYS", "AUTO"})
    void aLimitedTenantsKeyOnABusyWorkerIsDeliveredOrReported(Balance chosen) {
        balance = chosen;
        limit = Limit.TENANT_MAX_UNACKED;
        workers = 2;
        prefetch = 1;
        run(QUIET_KEYS, Promise.QUIET_KEY, new Flood("a", 6), new Flood("b", 1));
    }

    private void run(Episode episode, Promise tested, Flood... floods) {
        OvertakingScenario scenario = new OvertakingScenario(
                episode,
                balance,
                hasTenants,
                limit,
                List.of(floods),
                workers,
                handlers,
                prefetch,
                longJobs,
                0,
                keepBytes,
                changesLeader,
                Capacities.DEFAULT);
        Seeds.from(1, 3)
                .run(
                        seed -> new OvertakingStory(seed, random -> scenario),
                        counts -> assertThat(counts.of(tested.text))
                                .as(tested.text)
                                .isPositive());
    }
}
