package io.jumpmq.management.http;

import static io.jumpmq.management.http.RequestSchedulerTest.user;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class HttpMemoryTest {
    private final HttpMemory memory = new HttpMemory(100_000, true);

    private static void assertRefused(int status, Runnable request) {
        assertThatThrownBy(request::run)
                .isInstanceOfSatisfying(
                        HttpError.class, refused -> assertThat(refused.status()).isEqualTo(status));
    }

    @Test
    void oneUserMayReserveAtMostThreeQuartersOfTheBudget() {
        HttpMemory.Reservation first = memory.reservation(user("greedy", "management"));
        HttpMemory.Reservation second = memory.reservation(user("greedy", "management"));
        first.add(75_000);
        assertRefused(413, () -> first.add(1));
        assertRefused(503, () -> second.add(1));
        memory.reservation(user("other", "management")).add(25_000);
        assertRefused(
                503, () -> memory.reservation(user("admin", "administrator")).add(1));

        first.close();
        second.add(75_000);
    }

    @Test
    void parsingStopsWith413OnceTheJsonTreeExceedsTheBudget() {
        byte[] body = ("{\"a\":[" + "{},".repeat(1_000) + "and then no JSON").getBytes(UTF_8);
        assertRefused(413, () -> Json.read(body, memory.reservation(null)::add));
    }
}
