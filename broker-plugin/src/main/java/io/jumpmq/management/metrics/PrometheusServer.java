package io.jumpmq.management.metrics;

import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.HttpMemory;
import io.jumpmq.management.http.HttpThreads;
import io.jumpmq.management.http.HttpTransfer;
import io.jumpmq.management.http.Https;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.Statistics;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.undertow.server.HttpHandler;
import io.undertow.server.HttpServerExchange;
import io.undertow.util.Headers;
import io.undertow.util.Methods;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.xnio.IoUtils;
import org.xnio.StreamConnection;
import org.xnio.channels.AcceptingChannel;

/**
 * Serves what needs no login: metrics for Prometheus ({@code /metrics}, {@code /metrics/per-object}, {@code
 * /metrics/detailed}), and probes for orchestrators ({@code /health/live}, {@code /health/ready}). Probes do not wait
 * behind scrapes.
 */
public final class PrometheusServer implements AutoCloseable {
    /** The limits on running and waiting scrapes. */
    private static final int MAX_AT_ONCE = 2;

    private static final int MAX_WAITING = 32;

    private static final String STOPPED = "The broker is stopped";

    private final HttpThreads threads;
    private final String path;
    private volatile @Nullable Metrics metrics;
    private volatile Supplier<String> whyNotServing = () -> STOPPED;
    private volatile Supplier<String> whyHung = () -> "";
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    private final PrometheusTextFormatWriter writer = PrometheusTextFormatWriter.create();
    private final HttpMemory memory = HttpMemory.forTransfers();
    private final ExecutorService working = HttpThreads.pool("jumpmq-prometheus", MAX_AT_ONCE, MAX_WAITING);
    private final List<AcceptingChannel<? extends StreamConnection>> servers = new ArrayList<>();

    /**
     * Creates a server that does not listen yet.
     *
     * @param path the URL path of the metrics
     */
    public PrometheusServer(HttpThreads threads, String path) {
        this.threads = threads;
        this.path = path;
        registry.getPrometheusRegistry()
                .register((MultiCollector) () -> running().aggregated());
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ClassLoaderMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new GcMetrics().bindTo(registry);
    }

    /** Serves the metrics of this node from now on. */
    public void serve(Node node) {
        metrics = new Metrics(node, new Statistics(node));
        whyNotServing = node::whyNotServing;
        whyHung = node.availability()::whyHung;
    }

    /** Stops serving metrics while the broker is stopped. */
    public void pause() {
        metrics = null;
        whyNotServing = () -> STOPPED;
        whyHung = () -> "";
    }

    private Metrics running() {
        Metrics its = metrics;
        if (its == null) {
            throw new IllegalStateException("the broker is stopped");
        }
        return its;
    }

    /**
     * Starts to listen at one more address.
     *
     * @param tls null for plain HTTP
     * @return the port
     * @throws IOException if the address cannot be bound
     */
    public int listen(InetSocketAddress address, @Nullable Https tls) throws IOException {
        AcceptingChannel<? extends StreamConnection> started = threads.listen(address, tls, memory, this::onRequest);
        servers.add(started);
        return HttpThreads.port(started);
    }

    private void onRequest(HttpServerExchange exchange) {
        if (!exchange.isRequestComplete()) {
            sendText(exchange, 400, "A scrape request must not have a body\n");
        } else if (!exchange.getRequestMethod().equals(Methods.GET)
                && !exchange.getRequestMethod().equals(Methods.HEAD)) {
            sendText(exchange, 405, "Method not allowed: use GET\n");
        } else if (exchange.getRequestPath().equals("/health/live")) {
            sendProbe(exchange, whyHung.get());
        } else if (exchange.getRequestPath().equals("/health/ready")) {
            sendProbe(exchange, whyNotServing.get());
        } else {
            exchange.dispatch(working, (HttpHandler) this::answer);
        }
    }

    private void answer(HttpServerExchange exchange) {
        Metrics its = metrics;
        if (its == null) {
            sendText(exchange, 503, STOPPED + "\n");
            return;
        }
        String asked = exchange.getRequestPath();
        switch (asked.startsWith(path) ? asked.substring(path.length()) : "elsewhere") {
            case "", "/" -> send(exchange, registry.getPrometheusRegistry().scrape());
            case "/per-object" -> send(exchange, its.perObject());
            case "/detailed" -> {
                Deque<String> families = exchange.getQueryParameters().get("family");

                send(
                        exchange,
                        its.detailed(
                                families == null ? List.of() : decoded(families),
                                filter(exchange, "vhost"),
                                filter(exchange, "queue")));
            }
            default ->
                sendText(
                        exchange,
                        404,
                        "Metrics are at " + path + ", " + path + "/per-object and " + path + "/detailed\n");
        }
    }

    private static void sendProbe(HttpServerExchange exchange, String failure) {
        sendText(exchange, failure.isEmpty() ? 200 : 503, (failure.isEmpty() ? "ok" : failure) + "\n");
    }

    private static void sendText(HttpServerExchange exchange, int status, String text) {
        exchange.setStatusCode(status);
        exchange.getResponseHeaders().put(Headers.CONTENT_TYPE, "text/plain");
        HttpTransfer.of(exchange).send(into -> into.write(text.getBytes(StandardCharsets.UTF_8)));
    }

    /** Accepts the names that a query parameter lists, or all names if the request does not have it. */
    private static Predicate<String> filter(HttpServerExchange exchange, String parameter) {
        Deque<String> names = exchange.getQueryParameters().get(parameter);
        return names == null ? name -> true : Set.copyOf(decoded(names))::contains;
    }

    private static List<String> decoded(Deque<String> values) {
        return values.stream().map(PrometheusServer::percentDecoded).toList();
    }

    private static String percentDecoded(String value) {
        try {
            return URLDecoder.decode(value, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return value; // An undecodable value matches no name.
        }
    }

    private void send(HttpServerExchange exchange, MetricSnapshots snapshots) {
        exchange.getResponseHeaders().put(Headers.CONTENT_TYPE, PrometheusTextFormatWriter.CONTENT_TYPE);
        try {
            HttpTransfer.of(exchange).send(into -> writer.write(into, snapshots, EscapingScheme.UNDERSCORE_ESCAPING));
        } catch (HttpError e) {
            sendText(exchange, e.status(), e.reason() + "\n");
        }
    }

    @Override
    public void close() {
        servers.forEach(IoUtils::safeClose);
        HttpThreads.stop(working);
        registry.close();
    }
}
