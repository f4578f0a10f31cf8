package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.jumpmq.app.JumpMq;
import io.jumpmq.junit.JumpMqExtension;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.amqp.rabbit.annotation.Argument;
import org.springframework.amqp.rabbit.annotation.Exchange;
import org.springframework.amqp.rabbit.annotation.Queue;
import org.springframework.amqp.rabbit.annotation.QueueBinding;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.support.AmqpHeaders;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** A Spring Boot application with default settings, tested as the manual shows. */
@SpringBootTest
@DirtiesContext
class OrdersTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @RegisterExtension
    static final JumpMqExtension JUMPMQ =
            new JumpMqExtension(builder -> builder.management(0).prometheus(0));

    @DynamicPropertySource
    static void connect(DynamicPropertyRegistry properties) {
        properties.add("spring.rabbitmq.addresses", () -> JUMPMQ.broker().uri());
    }

    @SpringBootConfiguration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {
        final Map<String, List<String>> orders = new ConcurrentHashMap<>();
        final List<String> reminders = new CopyOnWriteArrayList<>();

        @RabbitListener(
                concurrency = "4",
                bindings =
                        @QueueBinding(
                                value =
                                        @Queue(
                                                name = "orders",
                                                arguments = @Argument(name = "x-elastic", value = "true")),
                                exchange = @Exchange(name = "orders", type = "x-consistent-hash"),
                                key = "1"))
        void order(String step, @Header(AmqpHeaders.RECEIVED_ROUTING_KEY) String customer) {
            orders.computeIfAbsent(customer, key -> new CopyOnWriteArrayList<>())
                    .add(step);
        }

        @RabbitListener(
                bindings =
                        @QueueBinding(
                                value = @Queue("reminders"),
                                exchange = @Exchange(name = "later", delayed = "true"),
                                key = "due"))
        void remind(String text, @Header(AmqpHeaders.RECEIVED_DELAY) long delay) {
            reminders.add(text + " after " + Math.abs(delay));
        }

        @RabbitListener(queuesToDeclare = @Queue("greetings"))
        String greet(String name) {
            return "hello " + name;
        }
    }

    @Autowired
    RabbitTemplate template;

    @Autowired
    Application application;

    @Test
    void concurrentListenersReceiveEachKeyInOrder() {
        List<String> steps = IntStream.range(0, 20).mapToObj(Integer::toString).toList();
        for (String step : steps) {
            for (int customer = 0; customer < 10; customer++) {
                template.convertAndSend("orders", "customer-" + customer, step);
            }
        }
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(application.orders.values()).hasSize(10).containsOnly(steps));
    }

    @Test
    void aDelayedMessageArrives() {
        template.convertAndSend("later", "due", "pay", message -> {
            message.getMessageProperties().setDelayLong(50L);
            return message;
        });
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(application.reminders).containsExactly("pay after 50"));
    }

    @Test
    void aRequestGetsItsReply() {
        assertThat(template.convertSendAndReceive("greetings", "world")).isEqualTo("hello world");
    }

    @Test
    void theBrokerServesItsApiAndMetrics(JumpMq broker) throws Exception {
        assertThat(get(broker.managementPort(), "/")).contains("JumpMQ");
        assertThat(get(broker.managementPort(), "/api/rings/%2F/orders")).contains("\"digest\"");
        assertThat(get(broker.prometheusPort(), "/metrics")).contains("rabbitmq_queues_created_total");
    }

    private static String get(int port, String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)))
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }
}
