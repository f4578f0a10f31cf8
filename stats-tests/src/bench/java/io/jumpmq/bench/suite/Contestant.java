package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;

/**
 * A running RabbitMQ or JumpMQ that takes part in a comparison. It is started and warmed up once for all workloads, and
 * again after a failure, so that one failure does not spoil the other workloads.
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

    /**
     * Runs all workloads on all brokers, which take turns in each round. The results of the warm-up become the first
     * row of the table.
     */
    static void compare(
            List<Product> products,
            Broker.Layout layout,
            Workload.Titled warmUp,
            List<Workload.Titled> workloads,
            Recorder recorder)
            throws IOException, InterruptedException {
        List<Contestant> contestants = products.stream()
                .map(product -> new Contestant(product, layout, warmUp.workload()))
                .toList();
        compare(contestants, warmUp.title(), workloads, recorder);
    }

    /** Compares brokers that may differ in their layout. */
    static void compare(
            List<Contestant> contestants, String warmUpTitle, List<Workload.Titled> workloads, Recorder recorder)
            throws IOException, InterruptedException {
        for (Contestant each : contestants) {
            each.measure(new Round(1, recorder), each.product.name(), warmUpTitle, each::start);
        }
        for (Workload.Titled workload : workloads) {
            for (Round round : Round.all(recorder)) {
                for (Contestant each : round.inTurn(contestants)) {
                    each.measure(round, each.product.name(), workload);
                }
            }
        }
        for (Contestant each : contestants) {
            each.close();
        }
    }

    void measure(Round round, String subject, Workload.Titled titled) throws IOException, InterruptedException {
        measure(round, subject, titled.title(), () -> {
            if (running.isEmpty()) {
                start();
            }
            return run(titled.workload());
        });
    }

    private void measure(Round round, String subject, String title, Callable<Map<Figure, Double>> measurement)
            throws IOException, InterruptedException {
        if (!round.measure(subject, title, measurement)) {
            close();
        }
    }

    /**
     * Runs a workload. A single-node broker is suspended with SIGSTOP between its workloads, so that it takes no CPU
     * from the other broker. A cluster is not suspended, because its nodes would elect new leaders.
     */
    private Map<Figure, Double> run(Workload workload) throws Exception {
        Broker broker = running.orElseThrow();
        if (broker.size() > 1) {
            return workload.run(broker);
        }
        broker.node(1).signal("CONT");
        Map<Figure, Double> figures = workload.run(broker);
        broker.node(1).signal("STOP");
        return figures;
    }

    private Map<Figure, Double> start() throws Exception {
        running = Optional.of(Broker.start(product, layout, ""));
        return run(warmUp);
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
