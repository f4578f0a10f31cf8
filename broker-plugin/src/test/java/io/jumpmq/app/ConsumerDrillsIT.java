package io.jumpmq.app;

import static io.jumpmq.management.api.status.ProblemKind.BEHIND;
import static io.jumpmq.management.api.status.ProblemKind.DROPPING;
import static io.jumpmq.management.api.status.ProblemKind.HANGING;
import static io.jumpmq.management.api.status.ProblemKind.HIGH_PREFETCH;
import static io.jumpmq.management.api.status.ProblemKind.HOT_KEY;
import static io.jumpmq.management.api.status.ProblemKind.KEY_MEMORY;
import static io.jumpmq.management.api.status.ProblemKind.NEEDS_CONSUMERS;
import static io.jumpmq.management.api.status.ProblemKind.NO_CONSUMERS;
import static io.jumpmq.management.api.status.ProblemKind.NO_KEY;
import static io.jumpmq.management.api.status.ProblemKind.NO_PREFETCH_LIMIT;
import static io.jumpmq.management.api.status.ProblemKind.OUTAGE;
import static io.jumpmq.management.api.status.ProblemKind.PAUSED;
import static io.jumpmq.management.api.status.ProblemKind.SLOW_MEMBER;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Connection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;

/** Drills for an elastic queue whose workers fail or fall behind. */
class ConsumerDrillsIT extends DrillScenario {
    private static final Map<String, Object> ELASTIC = Map.of("x-queue-type", "elastic");
    private static final Map<String, Object> FIXED_OWNERS = Map.of("x-queue-type", "elastic", "x-balance", "keys");

    private final AtomicLong jobMillis = new AtomicLong(20);
    private final DrillJobs.Handler slow = DrillJobs.taking(jobMillis::get);
    private final AtomicBoolean isRepaired = new AtomicBoolean();
    private NodeProcess node;

    private void start(Map<String, Object> arguments, String... options) throws Exception {
        node = startAlone(options);
        declare(node, Q, arguments);
    }

    private void addWorkers(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            jobs.work(node, Q, 10, slow);
        }
    }

    @Drill(NO_CONSUMERS)
    @Tag("slow")
    void noConsumers() throws Exception {
        start(ELASTIC);
        publish(node, 100, 10);

        awaitRow(node, NO_CONSUMERS).advises("Start a consumer").paste();
        jobs.work(node, Q);

        finish(node);
    }

    @Drill(NEEDS_CONSUMERS)
    @Tag("sweep")
    void needsConsumers() throws Exception {
        start(ELASTIC);
        publish(node, 15_000, 5_000);
        addWorkers(1);

        awaitRow(node, NEEDS_CONSUMERS).advises("Add consumers").paste();
        addWorkers(20);

        finish(node);
    }

    @Drill(HOT_KEY)
    @Tag("sweep")
    void hotKey() throws Exception {
        start(ELASTIC);
        addWorkers(2);
        publish(node, 3_000, 1);

        assertThat(awaitRow(node, HOT_KEY).advises("a faster consumer").paste()).contains("key-0");
        jobMillis.set(0);

        finish(node);
    }

    @Drill(NO_KEY)
    @Tag("sweep")
    void noKey() throws Exception {
        start(ELASTIC);
        addWorkers(10);
        jobs.publish(node, "", i -> Q, 3_000);

        awaitRow(node, NO_KEY).advises("x-hash-property=message_id").paste();
        paste("jumpmq queues change work x-hash-property=message_id --uri=" + node.uri());

        finish(node);
    }

    @Drill(SLOW_MEMBER)
    @Tag("sweep")
    void slowMember() throws Exception {
        start(FIXED_OWNERS);
        jobMillis.set(200);
        addWorkers(1);
        for (int i = 0; i < 2; i++) {
            jobs.work(node, Q, 10, DrillJobs.taking(() -> 5));
        }
        publish(node, 1_500, 500);

        awaitRow(node, SLOW_MEMBER)
                .advises("set the policy key balance to auto")
                .paste();
        paste("jumpmq ctl set_policy auto '^work$' '{\"balance\": \"auto\"}' --uri=" + node.uri());

        finish(node);
    }

    @Drill(NO_PREFETCH_LIMIT)
    @Tag("sweep")
    void noPrefetchLimit() throws Exception {
        drillPrefetch(0, () -> awaitRow(node, NO_PREFETCH_LIMIT).advises("set a prefetch limit"));
    }

    @Drill(HIGH_PREFETCH)
    @Tag("sweep")
    void highPrefetch() throws Exception {
        drillPrefetch(1_000, () -> awaitRow(node, HIGH_PREFETCH).advises("lower the prefetch limit"));
    }

    private void drillPrefetch(int prefetch, Supplier<Row> row) throws Exception {
        // Under the other balances, a consumer without a prefetch limit has a delivery window.
        start(prefetch == 0 ? Map.of("x-queue-type", "elastic", "x-balance", "keys") : ELASTIC);
        jobMillis.set(50);
        Connection greedy = jobs.work(node, Q, prefetch, slow);
        publish(node, 900, 900);
        addWorkers(4);

        row.get().paste();
        greedy.abort();
        addWorkers(1);

        finish(node);
    }

    @Drill(BEHIND)
    @Tag("sweep")
    void behindALongJob() throws Exception {
        start(ELASTIC);
        publish(node, 1, 1);
        Connection busy = jobs.work(node, Q, 1, (channel, job) -> {
            DrillJobs.request(channel, job, "extend", 600_000);
            return false;
        });
        jobs.publish(node, Q, i -> "other", 1);

        assertThat(awaitRow(node, BEHIND).advises("Add consumers").paste()).contains("key-0");
        jobs.work(node, Q);
        NodeProcess.await("the late job is done", () -> jobs.done() == 1);
        busy.abort();

        finish(node);
    }

    @Drill(BEHIND)
    @Tag("sweep")
    void behindAnExtendedJobThatHangs() throws Exception {
        start(ELASTIC);
        publish(node, 3, 1);
        DrillJobs.Handler hangsOnTheFirst = (channel, job) -> {
            DrillJobs.request(channel, job, "extend", 600_000);
            return !job.getProperties().getMessageId().equals("job-1;");
        };
        Connection hung = jobs.work(node, Q, 10, hangsOnTheFirst);

        Row row = awaitRow(node, BEHIND).advises("restart its consumer once");
        assertThat(row.advice()).doesNotContain("skip"); // The queue has allowed the job ten minutes.
        assertThat(row.paste()).contains("key-0");
        hung.abort();
        jobs.work(node, Q, 10, (channel, job) -> true);

        finish(node);
    }

    @Drill(HANGING)
    @Tag("sweep")
    void hanging() throws Exception {
        start(ELASTIC);
        publish(node, 100, 10);
        Connection hung = jobs.work(node, Q, 10, DrillJobs.HANGS);

        awaitRow(node, HANGING).advises("restart its consumer once").paste();
        hung.abort();
        jobs.work(node, Q);

        finish(node);
    }

    @Drill(OUTAGE)
    @Tag("slow")
    void outage() throws Exception {
        start(ELASTIC);
        publish(node, 200, 200);
        jobs.work(node, Q, 100, (channel, job) -> {
            boolean works = isRepaired.get();
            if (!works) {
                channel.basicNack(job.getEnvelope().getDeliveryTag(), false, true);
            }
            return works;
        });

        awaitRow(node, OUTAGE)
                .advises("Check the service", "resume by themselves")
                .paste();
        isRepaired.set(true);

        finish(node);
    }

    @Drill(DROPPING)
    @Tag("sweep")
    void dropping() throws Exception {
        start(ELASTIC);
        jobs.work(node, Q, 100, (channel, job) -> {
            boolean works = isRepaired.get();
            if (!works) {
                channel.basicReject(job.getEnvelope().getDeliveryTag(), false);
            }
            return works;
        });
        publish(node, 20, 20);
        NodeProcess.await("all are dropped", () -> problems(node).out().contains("dropped 20 of 20"));

        awaitRow(node, DROPPING)
                .advises("Pause the queue while its consumers fail")
                .paste();
        publish(node, 100, 20);
        isRepaired.set(true);
        awaitRow(node, PAUSED).paste();

        finish(node, 20);
    }

    @Drill(KEY_MEMORY)
    @Tag("sweep")
    void keyMemory() throws Exception {
        start(ELASTIC, "--set=vm_memory_high_watermark.absolute=4MiB");
        Set<String> postponed = new HashSet<>();
        jobs.work(node, Q, 200, (channel, job) -> {
            if (!postponed.add(job.getProperties().getMessageId())) {
                return true;
            }
            DrillJobs.request(channel, job, "postpone", 45_000);
            channel.basicNack(job.getEnvelope().getDeliveryTag(), false, true);
            return false;
        });
        publish(node, 20_000, 20_000);

        awaitRow(node, KEY_MEMORY).advises("raise vm_memory_high_watermark").paste();
        paste("jumpmq ctl set_vm_memory_high_watermark 0.6 --uri=" + node.uri());

        finish(node);
    }
}
