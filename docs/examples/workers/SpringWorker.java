// SpringWorker.java
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.*;
import java.time.Duration;
import java.util.concurrent.*;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageBuilder;
import org.springframework.amqp.rabbit.annotation.*;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.*;
import org.springframework.amqp.rabbit.core.*;
import org.springframework.context.annotation.*;
import org.springframework.context.support.DefaultLifecycleProcessor;

@EnableRabbit
public class SpringWorker {
    static final long LEASE_MS = Long.parseLong(System.getenv().getOrDefault("LEASE_MS", "30000"));
    static final Duration LONGEST_JOB = Duration.ofMinutes(10);
    static final HttpClient HTTP = HttpClient.newHttpClient();
    static final ScheduledThreadPoolExecutor TIMER = new ScheduledThreadPoolExecutor(1);

    private final RabbitTemplate template;

    SpringWorker(RabbitTemplate template) {
        this.template = template;
    }

    /** The container acknowledges when this returns, and requeues if it throws. */
    @RabbitListener(concurrency = "20", bindings = @QueueBinding(
            exchange = @Exchange(name = "jobs", type = "fanout"),
            value = @Queue(name = "jobs", durable = "true", arguments = {
                @Argument(name = "x-queue-type", value = "elastic"),
                @Argument(name = "x-tenant-word", value = "1", type = "java.lang.Integer")})))
    public void work(Message message) throws Exception {
        Future<?> lease = TIMER.scheduleAtFixedRate(
                () -> request("extend", message, LEASE_MS), LEASE_MS / 3, LEASE_MS / 3, MILLISECONDS);
        Future<?> limit = TIMER.schedule(() -> lease.cancel(false), LONGEST_JOB.toMillis(), MILLISECONDS); // A hang must time out.
        try {
            HttpRequest call = HttpRequest.newBuilder(URI.create(System.getenv("SERVICE_URL")))
                    .timeout(LONGEST_JOB).POST(HttpRequest.BodyPublishers.ofByteArray(message.getBody())).build();
            HttpResponse<Void> response = HTTP.send(call, HttpResponse.BodyHandlers.discarding());
            if (response.statusCode() == 429) {
                String seconds = response.headers().firstValue("Retry-After").filter(s -> s.matches("\\d{1,9}")).orElse("1");
                request("back-off", message, 1000 * Math.max(1, Long.parseLong(seconds)));
                throw new ImmediateRequeueAmqpException("HTTP 429"); // Returning would acknowledge a job that is not done.
            } else if (response.statusCode() >= 300) {
                throw new IOException("HTTP " + response.statusCode());
            }
        } finally {
            lease.cancel(false);
            limit.cancel(false);
        }
    }

    void request(String verb, Message job, long ms) {
        Object receipt = job.getMessageProperties().getHeader("x-receipt");
        template.send("amq.delivery", verb, MessageBuilder.withBody(new byte[0]).setHeader("receipt", receipt).setHeader("ms", ms).build());
    }

    @Bean
    SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory(ConnectionFactory connections) {
        var factory = new SimpleRabbitListenerContainerFactory();
        factory.setConnectionFactory(connections);
        factory.setPrefetchCount(1);
        factory.setContainerCustomizer(container -> container.setShutdownTimeout(LONGEST_JOB.toMillis()));
        return factory;
    }

    @Bean
    static ConnectionNameStrategy connectionName() {
        return connections -> "worker " + ManagementFactory.getRuntimeMXBean().getName(); // PID@HOST
    }

    // Spring Boot supplies the rest. Set spring.lifecycle.timeout-per-shutdown-phase to the longest job there.

    @Bean
    static CachingConnectionFactory connections(ConnectionNameStrategy name) throws Exception {
        String[] uris = System.getenv().getOrDefault("AMQP_URI", "amqp://localhost").split(",");
        var connections = new CachingConnectionFactory();
        if (uris[0].startsWith("amqps:")) {
            connections.getRabbitConnectionFactory().useSslProtocol(SSLContext.getDefault());
            connections.getRabbitConnectionFactory().enableHostnameVerification();
        }
        connections.setConnectionNameStrategy(name);
        connections.setUri(uris[0]);
        connections.setAddresses(Stream.of(uris).map(uri -> uri.replaceAll("^.*(//|@)|/.*", "")).toList());
        return connections;
    }

    @Bean
    static RabbitTemplate template(ConnectionFactory connections) {
        return new RabbitTemplate(connections);
    }

    @Bean
    RabbitAdmin admin(ConnectionFactory connections) {
        return new RabbitAdmin(connections);
    }

    @Bean
    static DefaultLifecycleProcessor lifecycleProcessor() {
        var processor = new DefaultLifecycleProcessor();
        processor.setTimeoutPerShutdownPhase(LONGEST_JOB.toMillis());
        return processor;
    }

    public static void main(String[] args) {
        TIMER.setRemoveOnCancelPolicy(true);
        new AnnotationConfigApplicationContext(SpringWorker.class).registerShutdownHook();
    }
}
