package workers;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageBuilder;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** A Spring AMQP listener that sends requests with RabbitTemplate: on another channel, and without confirms. */
@EnableAutoConfiguration
public class SpringRequests {
    private final RabbitTemplate template;

    SpringRequests(RabbitTemplate template) {
        this.template = template;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(SpringRequests.class, arguments);
    }

    @Bean
    static Queue jobs() {
        return QueueBuilder.durable("jobs").withArgument("x-queue-type", "elastic").withArgument("x-tenant-word", 1).build();
    }

    @RabbitListener(queues = "jobs")
    void handle(Message message) {
        Map<String, Object> headers = message.getMessageProperties().getHeaders();
        Handler.work(new String(message.getBody(), StandardCharsets.UTF_8), headers, (verb, ms) -> {
            var request = MessageBuilder.withBody(new byte[0]).setHeader("receipt", headers.get("x-receipt")).setHeader("ms", ms);
            template.send("amq.delivery", verb, request.build());
        });
    }
}
