// Worker.java
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.rabbitmq.client.*;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.*;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.*;
import javax.net.ssl.SSLContext;

public class Worker {
    static final String NAME = "worker " + ManagementFactory.getRuntimeMXBean().getName(); // PID@HOST
    static final int HANDLERS = 20;
    static final long LEASE_MS = Long.parseLong(System.getenv().getOrDefault("LEASE_MS", "30000"));
    static final Duration LONGEST_JOB = Duration.ofMinutes(10);
    static final HttpClient HTTP = HttpClient.newHttpClient();
    static final ScheduledThreadPoolExecutor TIMER = new ScheduledThreadPoolExecutor(1);
    static final CompletableFuture<Void> STOPPING = new CompletableFuture<>();

    /** Your code. Returns the milliseconds for which the service asks to wait, or null if the job is done. */
    static Long handle(byte[] body) throws Exception {
        HttpRequest call = HttpRequest.newBuilder(URI.create(System.getenv("SERVICE_URL")))
                .timeout(LONGEST_JOB).POST(HttpRequest.BodyPublishers.ofByteArray(body)).build();
        HttpResponse<Void> response = HTTP.send(call, HttpResponse.BodyHandlers.discarding());
        if (response.statusCode() == 429) {
            String seconds = response.headers().firstValue("Retry-After").filter(s -> s.matches("\\d{1,9}")).orElse("1");
            return 1000 * Math.max(1, Long.parseLong(seconds));
        } else if (response.statusCode() >= 300) {
            throw new IOException("HTTP " + response.statusCode());
        }
        return null;
    }

    static void request(Channel channel, String verb, Object receipt, long ms) {
        try {
            var properties = new AMQP.BasicProperties.Builder().headers(Map.of("receipt", receipt, "ms", ms)).build();
            channel.basicPublish("amq.delivery", verb, properties, null);
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    static Void process(Channel channel, long tag, Map<String, Object> headers, byte[] body) throws IOException {
        Object receipt = headers == null ? "" : headers.getOrDefault("x-receipt", "");
        Future<?> lease = TIMER.scheduleAtFixedRate(
                () -> request(channel, "extend", receipt, LEASE_MS), LEASE_MS / 3, LEASE_MS / 3, MILLISECONDS);
        Future<?> limit = TIMER.schedule(() -> lease.cancel(false), LONGEST_JOB.toMillis(), MILLISECONDS); // A hang must time out.
        try {
            Long waitMs = handle(body);
            if (waitMs == null) {
                channel.basicAck(tag, false);
            } else {
                request(channel, "back-off", receipt, waitMs);
                channel.basicNack(tag, false, true); // Never acknowledge a job that is not done.
            }
        } catch (Exception e) {
            System.err.println("failed: " + e);
            channel.basicNack(tag, false, true); // The queue retries it after a delay.
        } finally {
            lease.cancel(false);
            limit.cancel(false);
        }
        return null;
    }

    static void work(Channel channel) throws Exception {
        channel.exchangeDeclare("jobs", "fanout", true);
        channel.queueDeclare("jobs", true, false, false, Map.of("x-queue-type", "elastic", "x-tenant-word", 1));
        channel.queueBind("jobs", "jobs", "");
        channel.basicQos(HANDLERS);
        ExecutorService pool = Executors.newFixedThreadPool(HANDLERS);
        CompletableFuture<Void> ended = new CompletableFuture<>();
        String consumer = channel.basicConsume("jobs", false, Map.of("x-concurrency", HANDLERS), new DefaultConsumer(channel) {
            public void handleDelivery(String tag, Envelope envelope, AMQP.BasicProperties properties, byte[] body) {
                pool.submit(() -> process(channel, envelope.getDeliveryTag(), properties.getHeaders(), body));
            }
            public void handleCancelOk(String tag) { ended.complete(null); }
            public void handleCancel(String tag) { ended.complete(null); }
            public void handleShutdownSignal(String tag, ShutdownSignalException e) { ended.complete(null); }
        });
        try {
            CompletableFuture.anyOf(ended, STOPPING).join();
            if (!ended.isDone()) {
                channel.basicCancel(consumer);
                ended.join();
                pool.shutdown();
                pool.awaitTermination(1, TimeUnit.HOURS); // The running jobs finish, and are acknowledged.
            }
        } finally {
            pool.shutdownNow(); // Do not wait after a cancel by the broker: a handler may hang.
        }
    }

    public static void main(String[] args) throws Exception {
        TIMER.setRemoveOnCancelPolicy(true);
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            STOPPING.complete(null);
            stopped.join();
        }));
        String[] uris = System.getenv().getOrDefault("AMQP_URI", "amqp://localhost").split(",");
        ConnectionFactory factory = new ConnectionFactory();
        if (uris[0].startsWith("amqps:")) {
            factory.useSslProtocol(SSLContext.getDefault());
            factory.enableHostnameVerification();
        }
        try {
            for (int attempt = 0; !STOPPING.isDone(); attempt++) {
                factory.setUri(uris[attempt % uris.length]);
                try (Connection connection = factory.newConnection(NAME)) {
                    work(connection.createChannel());
                } catch (IOException | TimeoutException | ShutdownSignalException e) {
                    System.err.println(e + "; connecting again in 1 s");
                    Thread.sleep(1000);
                }
            }
        } finally {
            TIMER.shutdownNow();
            stopped.complete(null);
        }
    }
}
