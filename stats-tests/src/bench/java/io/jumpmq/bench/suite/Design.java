package io.jumpmq.bench.suite;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/** The declarations and subscriptions with which a broker keeps each key in order. Nothing else in a {@link Job} differs. */
interface Design {
    /** A consumer that a worker starts. */
    record Subscription(String queue, Map<String, Object> arguments) {}

    /**
     * What the clients of one run use.
     *
     * @param prefetch the limit of each consumer
     * @param subscriptions those of each worker, counted from 0
     */
    record Plan(String exchange, int prefetch, IntFunction<List<Subscription>> subscriptions) {}

    /** Declares what all runs on a new broker share. */
    void prepare(Broker broker) throws Exception;

    /** Returns the plan of a run, whose queues are empty. */
    Plan open(Broker broker, Situation situation) throws Exception;

    /** JumpMQ's queue type {@code elastic} with its defaults. Each run has a new queue, which has learned nothing yet. */
    final class Elastic implements Design {
        private static final Topology TOPOLOGY = new Topology("job", "fanout", 1);

        @Override
        public void prepare(Broker broker) {}

        @Override
        public Plan open(Broker broker, Situation situation) throws Exception {
            Map<String, Object> arguments = new HashMap<>(Replicas.ELASTIC);
            if (situation == Situation.FLOOD) {
                arguments.put("x-tenant-header", Publishers.TENANT_HEADER);
            }
            TOPOLOGY.delete(broker);
            TOPOLOGY.declare(broker, arguments);
            Replicas.awaitLeader(broker, TOPOLOGY.queue(1));
            List<Subscription> subscriptions = List.of(new Subscription(TOPOLOGY.queue(1), Map.of()));
            return new Plan(TOPOLOGY.exchange(), situation.prefetch(), worker -> subscriptions);
        }
    }

    /**
     * A consistent-hash exchange with quorum queues and single active consumers. Consumer priorities give each
     * worker the same number of queues, all led by the node to which it connects. Each queue has a standby consumer in
     * another worker of that node.
     */
    final class Ring implements Design {
        private static final Topology TOPOLOGY = new Topology("job", Settings.ringQueues());

        /** With the default limit, a failing message is dropped after 20 attempts. */
        private static final int DELIVERY_LIMIT = 1_000_000;

        @Override
        public void prepare(Broker broker) throws Exception {
            Map<String, Object> arguments = new HashMap<>(Replicas.QUORUM);
            arguments.put("x-single-active-consumer", true);
            arguments.put("x-queue-leader-locator", "client-local");
            arguments.put("x-delivery-limit", DELIVERY_LIMIT);
            TOPOLOGY.declare(broker, arguments);
            for (String queue : TOPOLOGY.names()) {
                Replicas.awaitLeader(broker, queue);
            }
        }

        @Override
        public Plan open(Broker broker, Situation situation) throws Exception {
            TOPOLOGY.purge(broker);
            // With a prefetch above 1, a key's later messages overtake one that the worker requeues.
            int prefetch = situation == Situation.FAILING_KEY ? 1 : situation.prefetch();
            return new Plan(TOPOLOGY.exchange(), prefetch, worker -> subscriptions(worker, broker.size()));
        }

        /** Workers and queues are both dealt to the nodes in turn, so numbers that differ by the nodes' count share a node. */
        private static List<Subscription> subscriptions(int worker, int nodes) {
            int neighbours = Job.WORKERS / nodes - 1;
            List<Subscription> subscriptions = new ArrayList<>();
            for (int queue = 0; queue < TOPOLOGY.queues(); queue++) {
                int active = queue % Job.WORKERS;
                int standby = (active + nodes * (1 + queue / Job.WORKERS % neighbours)) % Job.WORKERS;
                if (worker == active || worker == standby) {
                    subscriptions.add(new Subscription(
                            TOPOLOGY.queue(queue + 1), Map.of("x-priority", worker == active ? 1 : 0)));
                }
            }
            return subscriptions;
        }
    }

    /** The queues of {@link Ring}, but each worker subscribes to all of them, without a priority. */
    final class AllQueues implements Design {
        private final Ring ring = new Ring();
        private final int prefetch;

        /** @param prefetch 0 for no limit */
        AllQueues(int prefetch) {
            this.prefetch = prefetch;
        }

        @Override
        public void prepare(Broker broker) throws Exception {
            ring.prepare(broker);
        }

        @Override
        public Plan open(Broker broker, Situation situation) throws Exception {
            Plan tuned = ring.open(broker, situation);
            List<Subscription> subscriptions = Ring.TOPOLOGY.names().stream()
                    .map(queue -> new Subscription(queue, Map.of()))
                    .toList();
            return new Plan(tuned.exchange(), prefetch, worker -> subscriptions);
        }
    }
}
