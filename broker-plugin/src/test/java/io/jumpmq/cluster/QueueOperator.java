package io.jumpmq.cluster;

import static io.jumpmq.cluster.ReplicatedCluster.VHOST;
import static io.jumpmq.cluster.WorkNodes.broker;
import static io.jumpmq.cluster.WorkNodes.leaderOn;
import static io.jumpmq.cluster.WorkNodes.record;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.Move;
import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.port.KeyOperations.Action;
import io.jumpmq.broker.queue.port.KeyOperations.Outcome;
import io.jumpmq.broker.queue.port.KeyPage;
import io.jumpmq.broker.queue.port.KeyRange;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Redrive;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.KeyChangeFigures;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.redrive.ReturnRoute;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** What the operators of a {@link KeyedWorkStory} do to single queues, their keys and their messages. */
final class QueueOperator {
    private final WorkPlan plan;
    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkLedger jobs;
    private final WorkClients clients;
    final QueueChanger changer;

    /** By queue, how often an operator has asked to pause or resume it. */
    private final Map<String, Integer> requests = new HashMap<>();

    QueueOperator(WorkContext context, WorkClients clients) {
        this.plan = context.plan();
        this.dice = context.dice();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.jobs = context.jobs();
        this.clients = clients;
        this.changer = new QueueChanger(context);
    }

    void transferLead(ClusteredNode node, String queue, ClusteredNode to) {
        nodes.ask(node, new Command.TransferLead(VHOST, queue, to.id()));
    }

    void moveQueue(ClusteredNode node, String queue, ClusteredNode to) {
        nodes.ask(node, new Command.MoveQueue(VHOST, queue, to.id()));
    }

    /**
     * Transfers the leadership of each queue back to its preferred leader now. The cluster does that by itself only
     * after a delay that is longer than most runs.
     */
    void returnLeads(ClusteredNode node) {
        List<ReplicaRequest> requests = new ArrayList<>();
        for (QueueRecord queue : node.broker().vhost().queuesInOrder()) {
            ReplicaSet set = queue.replicas();
            if (set != null && set.preferred() != null) {
                requests.add(ReplicaRequest.of(queue, set, ReplicaRequest.Kind.RETURN_LEAD, set.preferred()));
            }
        }
        nodes.ask(node, new Command.ChangeReplicas(requests));
    }

    void pause(String queue, String key) {
        cluster.trace("pause " + key + " in " + queue);
        int resumes = (int) counts.of("resumes");
        jobs.waiting(queue).key(key).pause.request(Long.MAX_VALUE);
        BooleanSupplier isUnchanged = changer.staysUnchanged(queue);
        act(queue, Action.PAUSE, key, outcome -> {
            counts.add("pauses of keys", outcome == Outcome.DONE ? 1 : 0);
            if (outcome == Outcome.DONE && resumes == counts.of("resumes") && isUnchanged.getAsBoolean()) {
                jobs.paused(queue, key);
            }
        });
    }

    /** Resumes a key in all queues of the ring. */
    void resume(String key) {
        counts.add("resumes");
        jobs.resuming(key);
        for (String queue : RingOperator.QUEUES) {
            Runnable ended = jobs.waiting(queue).key(key).pause.ending();
            act(queue, Action.RESUME, key, outcome -> {
                ended.run();
                if (outcome == Outcome.DONE) {
                    cluster.trace(queue + " resumes " + key);
                }
            });
        }
    }

    /** @param durationMillis the time after which the queue resumes by itself; {@link Long#MAX_VALUE} for never */
    void pauseQueue(String queue, long durationMillis) {
        pauseQueue(queue, durationMillis, () -> {});
    }

    /** The same, with an action for a leader that refuses because it is being replaced. */
    void pauseQueue(String queue, long durationMillis, Runnable refused) {
        cluster.trace("pause " + queue + " for " + durationMillis + " ms");
        int request = newRequest(queue);
        long untilMillis = durationMillis == Long.MAX_VALUE ? durationMillis : cluster.nowMillis() + durationMillis;
        jobs.waiting(queue).pause.request(untilMillis);
        atLeader(
                queue,
                (leader, loop) -> leader.pauseDeliveries(loop, durationMillis, reply -> {
                    if (!(reply instanceof QueueReply.Answered<?>)) {
                        refused.run();
                    } else if (requests.get(queue) == request) {
                        counts.add("pauses of queues");
                        jobs.queuePaused(queue, untilMillis);
                    }
                }));
    }

    void resumeQueue(String queue) {
        newRequest(queue);
        Runnable ended = jobs.waiting(queue).pause.ending();
        atLeader(
                queue,
                (leader, loop) -> leader.resumeDeliveries(loop, reply -> {
                    if (reply instanceof QueueReply.Answered<?>) {
                        ended.run();
                    }
                }));
    }

    /** Notes a request that may end a queue's pause, and returns its number. */
    private int newRequest(String queue) {
        jobs.queueMayResume(queue);
        return requests.merge(queue, 1, Integer::sum);
    }

    /** Whether a queue has a leader, and is not paused there. */
    boolean isRunning(ClusteredNode asked, String queue) {
        QueueRecord record = record(asked, queue);
        ClusteredNode node = cluster.node(record.leaderNode().node());
        QueueLeader leader = node.hasBegun() ? leaderOn(node, record) : null;
        return leader != null && leader.pausePeriod() == null;
    }

    /** Whether a queue's leader still sorts the backlog from before a change of the key or tenant. */
    boolean isSorting(ClusteredNode asked, String queue) {
        QueueRecord record = record(asked, queue);
        ClusteredNode node = cluster.node(record.leaderNode().node());
        QueueLeader leader = node.hasBegun() ? leaderOn(node, record) : null;
        ElasticFigures figures = leader == null ? null : leader.elasticFigures();
        KeyChangeFigures change = figures == null ? null : figures.keyChange();
        return change != null && change.unsortedMessages() > 0;
    }

    /** Waits for a condition, while consumers work and an operator resumes paused keys and queues. */
    void await(String what, BooleanSupplier condition) {
        clients.await(what, () -> {
            if (dice.oneIn(3)) {
                resume(dice.pick(WorkClients.KEYS));
            }
            if (dice.oneIn(10)) {
                resumeQueue(dice.pick(RingOperator.QUEUES));
            }
            return condition.getAsBoolean();
        });
    }

    /** Pauses or resumes a key. */
    private void act(String queue, Action action, String key, Consumer<Outcome> answered) {
        atLeader(
                queue,
                (leader, loop) -> leader.keys()
                        .act(loop, action, knownKey(queue, key), KeyOperations.ANY_POSITION, reply -> {
                            if (reply instanceof QueueReply.Answered<Outcome> outcome) {
                                answered.accept(outcome.value());
                            }
                        }));
    }

    private byte[] knownKey(String queue, String key) {
        return Job.fullKeyOf(key, jobs.qualifiesKeys(queue), plan);
    }

    /** The command that sets or removes one override of a tenant. */
    Command override(String queue, String tenant, TenantOverride.Rule rule, Object value) {
        cluster.trace("set the " + rule + " of " + tenant + " in " + queue + " to '" + value + "'");
        return new Command.OverrideTenants(
                VHOST, queue, List.of(new TenantOverride(tenant, rule, value.toString())), cluster.nowMillis());
    }

    /** Changes some override of a tenant, or pauses it briefly. A queue without tenants refuses that. */
    void overrideAtRandom(ClusteredNode node, String queue) {
        TenantOverride.Rule rule = dice.pick(List.of(TenantOverride.Rule.values()));
        Object value = switch (rule) {
            case WEIGHT, MAX_UNACKED -> dice.between(1, 4);
            case RATE -> dice.between(20, 100) + "/s";
            case MAX_LENGTH -> dice.between(20, 60);
            case PAUSE -> cluster.nowMillis() + dice.below(3_000);
        };
        String tenant = Job.tenantOf(dice.pick(WorkClients.KEYS));
        nodes.ask(
                node,
                override(queue, tenant, rule, dice.oneIn(4) ? TenantOverride.UNSET : value),
                () -> counts.add("overrides of tenants"));
    }

    /** Drops the first page of a tenant's ready messages, and passes it on once that is safe. */
    void purgeTenant(String queue, String tenant, Consumer<KeyPage> purged) {
        cluster.trace("purge " + tenant + " in " + queue);
        atLeader(
                queue,
                (leader, loop) -> leader.keys().purge(loop, KeyRange.ofTenant(tenant, 0, Long.MAX_VALUE), reply -> {
                    if (reply instanceof QueueReply.Answered<KeyPage> answered) {
                        purged.accept(answered.value());
                    }
                }));
    }

    /** Returns those of the first dead letters that belong to a tenant to the standard queue, as a redrive does. */
    void redrive(ClusteredNode node, String tenant, Runnable answered) {
        cluster.trace("redrive " + tenant);
        QueueRecord dead = record(node, WorkLedger.DEAD_LETTERS);
        ClusteredNode leading = cluster.node(dead.leaderNode().node());
        VirtualHost vhost = leading.broker().vhost();
        atLeader(
                dead.name(),
                (leader, loop) -> leader.browse(loop, 0, reply -> {
                    List<Redrive.Letter> letters = new ArrayList<>();
                    for (Stored stored : reply instanceof QueueReply.Answered<?>
                            ? reply.orThrow(dead).messages()
                            : List.<Stored>of()) {
                        String body = new String(stored.message().body(), UTF_8);
                        if (body.startsWith(tenant + "-")) {
                            jobs.moved(body);
                            letters.add(new Redrive.Letter(
                                    stored,
                                    ReturnRoute.of(vhost, dead.name(), stored.message())
                                            .message()));
                        }
                    }
                    leader.redrive(
                            loop,
                            new Redrive(leader, vhost.queue(WorkQueue.STANDARD).port(), letters),
                            result -> answered.run());
                }));
    }

    /** Sends a request to the queue's leader, if one runs. */
    private void atLeader(String queue, BiConsumer<QueueLeader, Loop> request) {
        for (ClusteredNode node : nodes.running().toList()) {
            QueueRecord record = record(node, queue);
            QueueLeader leader = record == null ? null : leaderOn(node, record);
            if (leader != null) {
                Loop loop = node.broker().loops().get(0);
                node.broker().execute(loop, () -> loop.run(() -> request.accept(leader, loop)));
            }
        }
    }

    /** Inspects messages. Plain queues are skipped, because a consumer could overtake the inspected messages. */
    void look(ClusteredNode node, WorkQueue inspected) {
        QueueRecord queue = record(node, inspected.name());
        if (queue != null && inspected.isElastic()) {
            counts.add("looks");
            cluster.trace("look at " + inspected.name());
            for (int i = 0; i <= WorkQueue.DELIVERY_LIMIT; i++) {
                var unused = new OperatorChannel(broker(node))
                        .get(node.broker().vhost(), queue, 3, Settlement.RELEASE, "guest");
            }
        }
    }

    void moveToRing(ClusteredNode node, String name) {
        QueueRecord queue = record(node, name);
        QueueLeader leader = queue == null
                ? null
                : broker(node).queues().localQueue(queue.site().id());
        if (leader != null) {
            cluster.trace("move messages of " + name);
            VirtualHost vhost = node.broker().vhost();
            Move move = new Move(vhost, vhost.requireExchange(RingClient.RING), null, 5, "guest", message -> {
                jobs.moved(new String(message.body(), UTF_8));
                return null;
            });
            var unused = new OperatorChannel(broker(node)).move(queue, leader, move);
        }
    }
}
