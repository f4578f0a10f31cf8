package workers;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.springframework.amqp.core.DeclarableCustomizer;
import org.springframework.amqp.core.Queue;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.stream.function.StreamBridge;
import org.springframework.context.annotation.Bean;

/** A Spring Cloud Stream worker, which also sends the jobs on standard input. driver.py describes its environment. */
@EnableAutoConfiguration
public class StreamWorker {
    public static void main(String[] arguments) {
        StreamBridge bridge = SpringApplication.run(StreamWorker.class, arguments).getBean(StreamBridge.class);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        input.lines().forEach(job -> bridge.send("send", job));
    }

    @Bean
    Consumer<String> handle() {
        return Service::call;
    }

    @Bean
    DeclarableCustomizer elasticQueues() {
        return declarable -> {
            if (declarable instanceof Queue queue) {
                queue.addArgument("x-queue-type", "elastic");
            }
            return declarable;
        };
    }
}
