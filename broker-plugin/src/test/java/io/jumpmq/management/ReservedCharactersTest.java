package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.app.JumpMq;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A request acts on exactly the object that its path names, whether or not the client escapes what RFC 3986 allows there. */
class ReservedCharactersTest {
    private static final String ALLOWED_IN_A_SEGMENT = ";;;=,:@!$&'()*+~.a";
    private static final JumpMq BROKER =
            JumpMq.builder().host("127.0.0.1").port(-1).management(0).start();

    private final Api api = Api.of(BROKER);

    @AfterAll
    static void stop() {
        BROKER.close();
    }

    private static int send(String method, String target) throws IOException {
        try (RawClient client = new RawClient(BROKER.managementPort())) {
            return client.send(method + " " + target + " HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                            + RawClient.login("guest", "guest") + "\r\n")
                    .status();
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            queues/%2F/    | {}
            exchanges/%2F/ | {}
            vhosts/        | {}
            users/         | {"password":"secret","tags":""}
            policies/%2F/  | {"pattern":"^none$","definition":{"max-length":1}}
            """)
    void aDeletionRemovesTheNamedObjectAndNoOther(String collection, String body) throws IOException {
        api.put(collection + "orders", body).expect(201);
        for (long seed = 0; seed < 40; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            String name = "orders"
                    + random.ints(random.nextInt(1, 5), 0, ALLOWED_IN_A_SEGMENT.length())
                            .mapToObj(index -> ALLOWED_IN_A_SEGMENT.substring(index, index + 1))
                            .collect(Collectors.joining());
            String path = collection + Api.encoded(name);
            api.put(path, body).expect(201);

            int status = send("DELETE", (random.nextBoolean() ? "" : "http://127.0.0.1") + "/api/" + collection + name);

            assertThat(List.of(
                            status,
                            api.get(path).status(),
                            api.get(collection + "orders").status()))
                    .as("seed %d, name %s", seed, name)
                    .containsExactly(204, 404, 200);
        }
    }

    @Test
    void aSemicolonInAnEarlierSegmentNamesItsOwnVirtualHost() throws IOException {
        for (String vhost : List.of("prod", "prod%3Bold")) {
            api.put("vhosts/" + vhost, "{}").expect(201);
            api.put("queues/" + vhost + "/jobs", "{}").expect(201);
        }

        assertThat(send("DELETE", "/api/queues/prod;old/jobs?if-empty=true")).isEqualTo(204);

        api.get("queues/prod/jobs").expect(200);
        api.get("queues/prod%3Bold/jobs").expect(404);
    }
}
