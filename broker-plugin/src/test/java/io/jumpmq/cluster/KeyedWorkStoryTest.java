package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs {@link KeyedWorkStory} for many seeds. */
class KeyedWorkStoryTest {
    private static final List<String> FREQUENT_EVENTS = List.of(
            "confirms",
            "ring changes",
            WorkFaults.CUT_OFF_LEADERS,
            "changes of x-hash-header",
            "queues that became elastic",
            "resends",
            "copies by consumers",
            "copies through another node",
            "failures: POISON",
            "failures: FATAL",
            "failures in outages",
            "outages without a loss",
            WorkIncidents.LIMITED_OUTAGES,
            "hangs",
            "dead letters that end HANGING",
            "crashes in a loop",
            "orderly stops in a loop",
            "dead letters that end CRASH_LOOP",
            "failed batches",
            "dead letters that end SPOILS_BATCH",
            "reports of dead_lettering",
            "pauses of queues",
            "paused queues with a new leader",
            "pauses without a loss",
            "reports of paused",
            "reports of paused by a new leader",
            "reports of outage by a new leader",
            "pairs in order",
            RingOperator.BARE_RINGS + " in order",
            "retired messages in order",
            "retirements after a ring change without consumers",
            "retiring leaders that woke up replaced in order",
            "binds of a retiring queue",
            "binds during a retirement",
            "binds of an exchange during a retirement",
            "unbinds during a retirement",
            "deletions during a retirement",
            "rings emptied with a deferred bind",
            "shovels from QUEUE",
            "shovels from EXCHANGE",
            "shovels held back by FANOUT",
            "redefined shovels",
            "restarts of shovels",
            "crashes of busy shovels",
            "shovels that woke up replaced",
            "shovels from BACKLOG that woke up replaced",
            "messages moved by finite shovels",
            "shovelled messages checked for repeats",
            "shovelled pairs in order without failures",
            "shovelled pairs in order after failures",
            "pairs in order from a shovel to the ring");
    private static final List<String> RARE_EVENTS = List.of(
            "ring changes during a retirement",
            "binds of a retiring queue in order",
            "unbinds during a retirement in order",
            "retirements after a ring change without consumers in order",
            "automatic retirements",
            "crashes during a retirement",
            "retirements with a dead node",
            "changes of queues with a dead node",
            "shovels with a dead node",
            "expected waits with a dead node",
            WaitInvariants.BESIDE_BACK_OFF,
            ReplacedLeaderInvariant.DELIVERIES,
            "shovels held back by ELASTIC_QUEUE",
            "shovels held back by RING",
            "shovels from QUEUE that woke up replaced",
            "shovels from EXCHANGE that woke up replaced",
            "new leaders during OUTAGE",
            "new leaders during HANG",
            "new leaders during CRASH_LOOP",
            "reports of outage",
            "reports of hanging by a new leader",
            "pauses of keys",
            "looks",
            "moved messages",
            "deletions",
            "drains",
            "deployments",
            "crashes",
            "links cut in one direction",
            "links cut in both directions",
            "hung loops",
            "full disks",
            "nodes dead for good",
            "OUTAGE beside a dead node",
            "HANG beside a dead node",
            "CRASH_LOOP beside a dead node",
            "PAUSE beside a dead node",
            "BAD_BATCH beside a dead node",
            "REJECTS beside a dead node",
            "long jobs",
            "POSTPONE without a loss",
            "BACK_OFF without a loss",
            "new leaders during EXTEND",
            "new leaders during POSTPONE",
            "new leaders during BACK_OFF",
            "EXTEND beside a dead node",
            "POSTPONE beside a dead node",
            "BACK_OFF beside a dead node",
            "reports of ring_wait",
            "reports of ring_wait by a new leader",
            "reports of no_key",
            "reports of no_key by a new leader",
            "reports of hot_key by a new leader",
            "RING_WAIT beside a dead node",
            "NO_KEY beside a dead node",
            "new leaders during BAD_BATCH",
            "new leaders during REJECTS",
            "ends of clients that ignored a cancel",
            "dead letters: expired",
            "dead letters: maxlen",
            "dead letters: delivery_limit");
    private static final List<String> TENANT_EVENTS = List.of(
            "overrides of tenants",
            "changes of x-tenant-word",
            "tenants served beside a flood",
            "floods within their rates",
            "tenants served beside an outage",
            "outages of a tenant without a loss",
            "tenants served beside a fatal one",
            "trials that interrupted no other tenant",
            "fatal tenants without a loss",
            "reports of tenant_outage by a new leader",
            "reports of tenant_paused",
            "reports of tenant_paused by a new leader",
            "tenants at their length limit",
            "tenants served beside a pause",
            "purged tenants",
            "resumed tenants",
            "queues at their limit of unsettled deliveries",
            "limits of unsettled deliveries that held",
            "redriven tenants",
            "new leaders during FATAL_TENANT",
            "new leaders during TENANT_PAUSE",
            "new leaders during MAX_UNACKED",
            "incidents of tenants beside a dead node",
            "reports of ring_wait by a new leader",
            "retired messages",
            "pairs in order");

    private static final List<String> WAIT_EVENTS = List.of(
            WaitInvariants.LEAVES,
            WaitInvariants.LEAVES_AFTER_WAITING,
            WaitInvariants.STAYS,
            WaitInvariants.IS_REPORTED,
            WaitInvariants.IS_INHERITED,
            "late messages with the verdict behind",
            "short handlers",
            "handlers over 5 s",
            "handlers over 30 s",
            "handlers that extend",
            WorkClients.RECEIPTS,
            WorkClients.DEAD_RECEIPTS,
            "back-offs of one key",
            "postponed keys",
            "queues without memory for keys",
            "long waits without a loss");

    private static final List<String> SPREAD_EVENTS = Stream.concat(
                    Stream.of(SharedRingChanges.Kind.values()).map(Enum::name),
                    Stream.of(
                            "spread-consumers by ARGUMENT",
                            "spread-consumers by POLICY",
                            "shared classic queues",
                            "shared quorum queues",
                            "pairs in order on a shared ring",
                            SpreadInvariants.HAND_OVERS,
                            SpreadInvariants.TAKEOVERS,
                            SpreadInvariants.EVEN,
                            SpreadInvariants.PRIORITIES,
                            SpreadInvariants.STABLE,
                            SpreadInvariants.RECYCLED,
                            SpreadInvariants.ABANDONED))
            .toList();

    private static final int SEEDS_OF_THE_GATE = 23;

    @Test
    void theSeedsOfTheGateDrawEveryPairOfFeatures() {
        assertThat(WorkPlans.pairsMissingFrom(LongStream.rangeClosed(1, SEEDS_OF_THE_GATE)))
                .isEmpty();
    }

    @Test
    @Tag("story")
    void allFeaturesWorkTogetherForOneSeed() {
        Seeds.from(1, 1).run(KeyedWorkStory::new);
    }

    @Test
    @Tag("slow")
    @Timeout(value = 45, unit = TimeUnit.MINUTES) // On a busy machine, these seeds can take over 15 minutes.
    void allFeaturesWorkTogether() {
        run(Seeds.from(2, SEEDS_OF_THE_GATE - 1), FREQUENT_EVENTS);
    }

    @Test
    @Tag("sweep")
    @Timeout(value = 55, unit = TimeUnit.MINUTES) // A seed can take over 10 s on a busy core.
    void allFeaturesWorkTogetherForManySeeds() {
        run(Seeds.from(SEEDS_OF_THE_GATE + 1, 200), RARE_EVENTS);
    }

    private static void run(Seeds seeds, List<String> events) {
        seeds.run(KeyedWorkStory::new, counts -> {
            System.out.println(seeds + ": " + counts);
            assertThat(Stream.of(events, TENANT_EVENTS, WAIT_EVENTS, SPREAD_EVENTS)
                            .flatMap(List::stream))
                    .as("the events that never happened")
                    .filteredOn(event -> counts.of(event) == 0)
                    .isEmpty();
        });
    }
}
