package workers;

import java.util.List;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** A batch listener of Spring AMQP. driver.py describes its environment. */
@EnableAutoConfiguration
public class BatchWorker {
    public static void main(String[] arguments) {
        SpringApplication.run(BatchWorker.class, arguments);
    }

    @Bean
    Queue jobs(@Value("${x-bucket-prefetch:#{null}}") Integer bucketPrefetch) {
        Queue queue = QueueBuilder.durable("jobs").withArgument("x-queue-type", "elastic").build();
        if (bucketPrefetch != null) {
            queue.addArgument("x-bucket-prefetch", bucketPrefetch);
        }
        return queue;
    }

    @RabbitListener(queues = "jobs")
    void handle(List<String> jobs) {
        Service.call(String.join(" ", jobs));
    }
}
