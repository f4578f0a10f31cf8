package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/**
 * A product during one round. Its broker starts and warms up for the first workload, and again after a failure, so that one
 * failure does not spoil the other workloads.
 */
final class Contestant implements AutoCloseable {
    private final Product product;
    private final Broker.Layout layout;
    private final Workload warmUp;
    private volatile Optional<Broker> running = Optional.empty();

    Contestant(Product product, Broker.Layout layout, Workload warmUp) {
        this.product = product;
        this.layout = layout;
        this.warmUp = warmUp;
    }

    void measure(Round round, Workload.Titled titled) throws IOException, InterruptedException {
        measure(round, product.name(), titled);
    }

    void measure(Round round, String subject, Workload.Titled titled) throws IOException, InterruptedException {
        if (!round.measure(subject, titled.title(), () -> run(titled.workload()))) {
            close();
        }
    }

    /** A single node is suspended between its workloads. A cluster is not: its nodes would elect new leaders. */
    private Map<Figure, Double> run(Workload workload) throws Exception {
        Broker broker = running.isPresent() ? running.get() : start();
        if (broker.size() > 1) {
            return workload.run(broker);
        }
        broker.node(1).signal("CONT");
        Map<Figure, Double> figures = workload.run(broker);
        broker.node(1).signal("STOP");
        return figures;
    }

    private Broker start() throws Exception {
        Broker broker = Broker.start(product, layout);
        running = Optional.of(broker);
        warmUp.run(broker);
        return broker;
    }

    @Override
    public void close() throws IOException {
        Optional<Broker> broker = running;
        running = Optional.empty();
        if (broker.isPresent()) {
            broker.get().close();
        }
    }
}
