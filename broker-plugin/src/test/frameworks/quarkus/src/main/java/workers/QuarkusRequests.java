package workers;

import io.smallrye.common.annotation.Identifier;
import io.smallrye.reactive.messaging.MutinyEmitter;
import io.smallrye.reactive.messaging.annotations.Blocking;
import io.smallrye.reactive.messaging.rabbitmq.IncomingRabbitMQMetadata;
import io.smallrye.reactive.messaging.rabbitmq.OutgoingRabbitMQMetadata;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.inject.Produces;
import java.util.Map;
import org.eclipse.microprofile.reactive.messaging.Channel;
import org.eclipse.microprofile.reactive.messaging.Incoming;
import org.eclipse.microprofile.reactive.messaging.Message;

/** A Quarkus worker that sends requests with an emitter, on another connection. Only the profile "requests" runs it. */
@ApplicationScoped
public class QuarkusRequests {
    @Channel("requests")
    MutinyEmitter<byte[]> requests;

    @Produces
    @Identifier("tenants")
    static Map<String, Object> queueArguments() {
        return Map.of("x-tenant-word", 1);
    }

    @Incoming("slow-jobs")
    @Blocking(ordered = false)
    void handle(String job, IncomingRabbitMQMetadata delivery) {
        Handler.work(job, delivery.getHeaders(), (verb, ms) -> request(delivery, verb, ms));
    }

    void request(IncomingRabbitMQMetadata delivery, String verb, long ms) {
        var metadata = OutgoingRabbitMQMetadata.builder().withRoutingKey(verb)
                .withHeader("receipt", delivery.getHeaders().get("x-receipt")).withHeader("ms", ms).build();
        requests.sendMessageAndAwait(Message.of(new byte[0]).addMetadata(metadata));
    }
}
