package io.jumpmq.management.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.management.http.Route.Effect;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A response has the status 504 if a change may have taken effect, and 503 if none has. */
class RouteTest {
    private static Answer interruptedByAStop(Call call) {
        Thread.currentThread().interrupt();
        return Call.await(new CompletableFuture<Answer>());
    }

    @AfterEach
    void clearInterrupt() {
        Thread.interrupted();
    }

    private static HttpError failure(Effect effect, Function<Call, Answer> handler) {
        Call call = new Call(null, null, null, Map.of(), Map.of(), header -> null, new byte[0], null);
        return catchThrowableOfType(
                HttpError.class, () -> new Route(unused -> {}, 0, false, effect, handler).answer(call));
    }

    @Test
    void aChangeThatAStopInterruptsHasAnUnknownOutcome() {
        HttpError error = failure(Effect.RUNTIME, RouteTest::interruptedByAStop);
        assertThat(error.status()).isEqualTo(504);
        assertThat(error.error()).isEqualTo("outcome_unknown");
        assertThat(error.reason()).startsWith("outcome unknown: the broker is shutting down");
    }

    @Test
    void aReadThatAStopInterruptsIsUnavailable() {
        HttpError error = failure(Effect.NONE, RouteTest::interruptedByAStop);
        assertThat(error.status()).isEqualTo(503);
        assertThat(error.error()).isEqualTo("stopping");
    }

    @Test
    void aChangeOfAnUnreachableQueueIsInDoubtOnlyIfItWasSent() {
        assertThat(failure(Effect.RUNTIME, purge(true)).status()).isEqualTo(504);
        assertThat(failure(Effect.RUNTIME, purge(false)).status()).isEqualTo(503);
    }

    private static Function<Call, Answer> purge(boolean wasSent) {
        return call -> {
            throw QueueUnreachableException.ofChange("queue 'q'", "purged", wasSent);
        };
    }
}
