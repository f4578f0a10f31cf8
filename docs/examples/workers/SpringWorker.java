// SpringWorker.java
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import java.io.*;
import java.net.URI;
import java.net.http.*;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.*;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.rabbit.annotation.*;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.*;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.context.annotation.*;
import org.springframework.context.support.DefaultLifecycleProcessor;

@EnableRabbit
public class SpringWorker {
    static final long LEASE_MS = Long.parseLong(System.getenv().getOrDefault("LEASE_MS", "30000"));
    static final Duration LONGEST_JOB = Duration.ofMinutes(10);
    static final HttpClient HTTP = HttpClient.newHttpClient();
    static final ScheduledThreadPoolExecutor TIMER = new ScheduledThreadPoolExecutor(1);

    /** The container acknowledges when this returns, and requeues if it throws. After a back-off, the broker ignores both. */
    @RabbitListener(concurrency = "20", bindings = @QueueBinding(
            exchange = @Exchange(name = "amq.topic", type = "topic", declare = "false"), key = "#",
            value = @Queue(name = "jobs", durable = "true", arguments = {
                @Argument(name = "x-queue-type", value = "elastic"),
                @Argument(name = "x-tenant-word", value = "1", type = "java.lang.Integer")})))
    public void work(Message message, Channel proxy) throws Exception {
        Channel channel = ((ChannelProxy) proxy).getTargetChannel(); // After a failure, the proxy would open a new one.
        long tag = message.getMessageProperties().getDeliveryTag();
        Future<?> lease = TIMER.scheduleAtFixedRate(
                () -> request(channel, "extend", tag, LEASE_MS), LEASE_MS / 3, LEASE_MS / 3, MILLISECONDS);
        Future<?> limit = TIMER.schedule(() -> lease.cancel(false), LONGEST_JOB.toMillis(), MILLISECONDS); // A hang must time out.
        try {
            HttpRequest call = HttpRequest.newBuilder(URI.create(System.getenv("SERVICE_URL")))
                    .timeout(LONGEST_JOB).POST(HttpRequest.BodyPublishers.ofByteArray(message.getBody())).build();
            HttpResponse<Void> response = HTTP.send(call, HttpResponse.BodyHandlers.discarding());
            if (response.statusCode() == 429) {
                String seconds = response.headers().firstValue("Retry-After").filter(s -> s.matches("\\d{1,9}")).orElse("1");
                request(channel, "back-off", tag, 1000 * Long.parseLong(seconds));
            } else if (response.statusCode() >= 300) {
                throw new IOException("HTTP " + response.statusCode());
            }
        } finally {
            lease.cancel(false);
            limit.cancel(false);
        }
    }

    /** Uses the listener's channel. A RabbitTemplate would publish on another one, which does not know the tag. */
    static void request(Channel channel, String verb, long tag, long ms) {
        try {
            var properties = new AMQP.BasicProperties.Builder().headers(Map.of("tag", tag, "ms", ms)).build();
            channel.basicPublish("amq.delivery", verb, properties, null);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Bean
    SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory(ConnectionFactory connections) {
        var factory = new SimpleRabbitListenerContainerFactory();
        factory.setConnectionFactory(connections);
        factory.setPrefetchCount(1);
        factory.setContainerCustomizer(container -> container.setShutdownTimeout(LONGEST_JOB.toMillis()));
        return factory;
    }

    // Spring Boot supplies the rest. Set spring.lifecycle.timeout-per-shutdown-phase to the longest job there.

    @Bean
    CachingConnectionFactory connections() {
        return new CachingConnectionFactory(URI.create(System.getenv().getOrDefault("AMQP_URI", "amqp://localhost")));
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
