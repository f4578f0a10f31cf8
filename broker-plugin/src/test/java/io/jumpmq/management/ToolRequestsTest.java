package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests of Terraform, the topology operator and rabbitmqadmin v2. These tests also run against RabbitMQ. */
class ToolRequestsTest {
    private final Api api = Api.asGuest();
    private final String vhost = Api.unique("tools");

    @BeforeEach
    void createQueue() {
        api.put("vhosts/" + vhost, "{}").expect(201);
        api.put("queues/" + vhost + "/q", "{\"durable\":true}").expect(201);
    }

    @AfterEach
    void deleteVhost() {
        api.delete("vhosts/" + vhost).expect(204);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # arguments | the key of RabbitMQ 4.2.5
            {"x-match":"all","format":"pdf"} | k~GdXQng
            {"twelve-bytes":"","é":"longer than twenty-four bytes"} | k~oSkROg
            {"a":0,"b":-1,"c":134217727,"d":-134217728} | k~dzH1Ow
            {"a":134217728,"b":-134217729,"c":9223372036854775807} | k~DXd_dg
            {"a":1.5,"b":2.0,"c":true,"d":false} | k~__2iyw
            {"t":{"z":1,"a":{}},"l":[1,"x",[]]} | k~nkQonA
            """)
    void aBindingHasRabbitMqsPropertiesKey(String arguments, String key) {
        String between = "bindings/" + vhost + "/e/amq.headers/q/q";
        Api.Answer created = api.post(between, "{\"routing_key\":\"k\",\"arguments\":" + arguments + "}")
                .expect(201);

        assertThat(created.response().headers().firstValue("location").orElseThrow())
                .endsWith("/" + key);
        assertThat(api.get(between).json().findValuesAsText("properties_key")).containsExactly(key);
        api.get(between + "/" + key).expect(200);
        api.delete(between + "/" + key).expect(204);
        assertThat(api.get(between).json()).isEmpty();
    }

    @Test
    void theTopicPermissionOfOneExchangeIsDeleted() {
        String path = "topic-permissions/" + vhost + "/guest";
        api.put(path, "{\"exchange\":\"a/b\",\"write\":\"^a\",\"read\":\"^a\"}");
        api.put(path, "{\"exchange\":\"kept\",\"write\":\"^a\",\"read\":\"^a\"}");

        api.delete(path + "/a%2Fb").expect(204);

        assertThat(api.get(path).json().findValuesAsText("exchange")).containsExactly("kept");
    }

    @Test
    void aProtectedVirtualHostCannotBeDeleted() {
        String path = "vhosts/" + vhost;
        api.post(path + "/deletion/protection", "").expect(204);
        assertThat(api.get(path).json().path("protected_from_deletion").asBoolean())
                .isTrue();
        api.delete(path).expect(412);
        api.delete(path + "/deletion/protection").expect(204);
        api.post("vhosts/absent/deletion/protection", "").expect(404);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            protocol-listener/amqp10             | 200
            protocol-listener/AMQP1.0,management | 200
            protocol-listener/amqp,mqtt          | 503
            below-node-connection-limit          | 200
            reached-target-cluster-size          | 200
            metadata-store/initialized           | 200
            metadata-store/initialized/with-data | 200
            """)
    void healthChecksAnswer(String check, int status) {
        api.get("health/checks/" + check).expect(status);
    }

    @Test
    void theDetailedListHasTheQueuesOfAllVirtualHosts() {
        assertThat(api.get("queues/detailed").json().findValuesAsText("vhost")).contains(vhost);
    }

    @Test
    void relativeMemoryIsInPercent() {
        String node = api.get("overview").json().path("node").asText();
        assertThat(api.get("nodes/" + node + "/memory/relative")
                        .json()
                        .at("/memory/code")
                        .asInt())
                .isBetween(1, 99);
    }

    @Test
    void aVirtualHostNamedDetailedKeepsItsListOfQueues() {
        api.put("vhosts/detailed", "{}").expect(201);
        boolean listsOthers =
                api.get("queues/detailed").json().findValuesAsText("vhost").contains(vhost);
        api.delete("vhosts/detailed").expect(204);
        assertThat(listsOthers).isEqualTo(Api.isRabbitMq());
    }
}
