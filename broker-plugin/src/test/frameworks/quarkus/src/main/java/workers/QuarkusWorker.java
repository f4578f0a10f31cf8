package workers;

import io.smallrye.reactive.messaging.annotations.Blocking;
import jakarta.enterprise.context.ApplicationScoped;
import org.eclipse.microprofile.reactive.messaging.Incoming;

/** A Quarkus worker with a pool of handlers. driver.py describes its environment. */
@ApplicationScoped
public class QuarkusWorker {
    @Incoming("jobs")
    @Blocking(ordered = false)
    void handle(String job) {
        Service.call(job);
    }
}
