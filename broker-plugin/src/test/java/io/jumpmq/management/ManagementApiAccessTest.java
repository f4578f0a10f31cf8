package io.jumpmq.management;

import static io.jumpmq.conformance.TestedBroker.expected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Logins, users, permissions and virtual hosts. */
class ManagementApiAccessTest extends ManagementApiScenario {
    @Test
    void aWrongPasswordIsRefused() {
        Api.Answer answer = api.as("guest", "wrong").get("overview").expect(401);
        assertThat(answer.json().path("error").asText()).isEqualTo("not_authorized");
        if (Api.isRabbitMq()) {
            assertThat(answer.header("www-authenticate")).isNull();
        } else {
            assertThat(answer.header("www-authenticate")).startsWith("Basic");
        }
    }

    @Test
    void aUserWithoutTagsMayNotLogIn() {
        String user = user("");
        assertThat(api.as(user, "secret").get("overview").status()).isEqualTo(401);
    }

    @Test
    void tagsDecideWhatMayBeSeen() {
        String user = user("management");
        Api plain = api.as(user, "secret");
        plain.get("overview").expect(200);
        plain.get("connections").expect(200);
        plain.get("nodes").expect(401);
        plain.get("users").expect(401);
        plain.get("definitions").expect(401);
        plain.put("vhosts/" + Api.unique("v"), "").expect(401);
        assertThat(plain.get("vhosts").expect(200).json()).isEmpty();
        Api monitor = api.as(user("monitoring"), "secret");
        monitor.get("nodes").expect(200);
        monitor.get("users").expect(401);
        assertThat(monitor.get("vhosts").expect(200).json()).isNotEmpty();
        assertThat(plain.get("whoami").json().path("tags").get(0).asText()).isEqualTo("management");
    }

    @Test
    void aUserLearnsTheProductWithoutTheOverview() {
        assumeFalse(Api.isRabbitMq(), "only JumpMQ has these fields");
        Api plain = api.as(user("management"), "secret");
        for (String field : List.of("product_name", "product_version")) {
            assertThat(plain.get("whoami").json().required(field))
                    .isEqualTo(plain.get("overview").json().get(field));
        }
    }

    @Test
    void aUserLearnsItsOwnPermissions() {
        assumeFalse(Api.isRabbitMq(), "only JumpMQ has this route");
        String user = user("management");
        api.put("permissions/%2f/" + user, "{\"configure\":\"^$\",\"write\":\"^mine\",\"read\":\".*\"}")
                .expect(201);

        JsonNode own = api.as(user, "secret").get("whoami/permissions").json();

        assertThat(own.path("vhosts").toString())
                .isEqualTo("[{\"name\":\"/\",\"configure\":\"^$\",\"write\":\"^mine\",\"read\":\".*\"}]");
    }

    @Test
    void monitoringDoesNotShowThePoliciesOfAVirtualHostWithoutPermissions() {
        String vhost = Api.unique("v");
        made.add("vhosts/" + vhost);
        api.put("vhosts/" + vhost, "").expect(201);
        String policy = "{\"pattern\":\"a\",\"definition\":{\"max-length\":1}}";
        api.put("policies/" + vhost + "/p", policy).expect(201);
        api.put("operator-policies/" + vhost + "/p", policy).expect(201);
        String user = user("monitoring,policymaker");
        Api monitor = api.as(user, "secret");
        List<String> lists = List.of("policies", "operator-policies", "parameters/operator_policy");

        for (String list : lists) {
            assertThat(monitor.get(list).expect(200).json()).as(list).isEmpty();
            monitor.get(list + "/" + vhost).expect(401);
            monitor.get(list + "/" + vhost + "/p").expect(401);
        }

        api.put("permissions/" + vhost + "/" + user, "{\"configure\":\"\",\"write\":\"\",\"read\":\"\"}")
                .expect(201);
        monitor.get("policies/" + vhost + "/p").expect(200);
    }

    @Test
    void permissionsDecideWhatMayBeDone() {
        String user = user("management");
        api.put("permissions/%2f/" + user, "{\"configure\":\"^mine\",\"write\":\"^mine\",\"read\":\"^mine\"}")
                .expect(201);
        Api limited = api.as(user, "secret");
        String own = "mine-" + Api.unique("q");
        made.add("queues/%2f/" + own);
        limited.put("queues/%2f/" + own, "{}").expect(201);
        limited.put("queues/%2f/" + Api.unique("other"), "{}").expect(401);
        limited.delete("exchanges/%2f/amq.direct").expect(401);
        limited.put("policies/%2f/p", "{\"pattern\":\"a\",\"definition\":{\"max-length\":1}}")
                .expect(401);
        limited.post("bindings/%2f/e/amq.direct/q/" + own, "{}").expect(401);
        limited.get("queues/%2f").expect(200);
    }

    @Test
    void readingParametersNeedsThePolicymakerTag() {
        Api plain = api.as(user("management"), "secret");
        plain.get("parameters").expect(401);
        plain.get("global-parameters").expect(401);
        Api maker = api.as(user("policymaker"), "secret");
        maker.get("parameters").expect(200);
        maker.get("global-parameters").expect(200);
        api.get("parameters/vhost-limits/%2f/none").expect(404);
        api.put("vhost-limits/%2f/max-queues", "{}").expect(400);
    }

    @Test
    void virtualHostsAreCreatedUpdatedAndDeleted() {
        String vhost = Api.unique("v");
        made.add("vhosts/" + vhost);
        api.put("vhosts/" + vhost, "{\"description\":\"for a test\",\"tags\":\"a,b\"}")
                .expect(201);
        api.put("vhosts/" + vhost, "").expect(204);
        JsonNode document = api.get("vhosts/" + vhost).expect(200).json();
        // In RabbitMQ the second PUT, which has no body, clears the description and the tags. JumpMQ keeps them.
        assertThat(document.path("description").asText()).isEqualTo(expected("for a test", ""));
        assertThat(document.path("tags").path(0).asText()).isEqualTo(expected("a", ""));
        api.put("queues/" + vhost + "/q", "{}").expect(201);
        api.put("vhost-limits/" + vhost + "/max-queues", "{\"value\":7}").expect(204);
        assertThat(api.get("vhost-limits/" + vhost)
                        .json()
                        .get(0)
                        .path("value")
                        .path("max-queues")
                        .asInt())
                .isEqualTo(7);
        api.delete("vhost-limits/" + vhost + "/max-queues").expect(204);
        api.delete("vhosts/" + vhost).expect(204);
        api.get("vhosts/" + vhost).expect(404);
    }

    @Test
    void usersKeepTheirPasswordHashes() {
        String user = user("monitoring");
        JsonNode document = api.get("users/" + user).expect(200).json();
        assertThat(document.path("hashing_algorithm").asText()).isEqualTo("rabbit_password_hashing_sha256");
        String copy = Api.unique("u");
        made.add("users/" + copy);
        api.put(
                        "users/" + copy,
                        "{\"password_hash\":\"" + document.path("password_hash").asText()
                                + "\",\"tags\":\"monitoring\"}")
                .expect(201);
        api.as(copy, "secret").get("whoami").expect(200);
        api.put("users/" + Api.unique("u"), "{\"password\":\"x\"}").expect(400);
        api.get("users/" + Api.unique("none")).expect(404);
        assertThat(api.get("users/without-permissions").json().findValuesAsText("name"))
                .contains(user, copy);
        api.post("users/bulk-delete", "{\"users\":[\"" + user + "\",\"" + copy + "\"]}")
                .expect(204);
        api.get("users/" + copy).expect(404);
    }

    @Test
    void permissionsAreListedByUserAndByVirtualHost() {
        String user = user("management");
        String body = "{\"configure\":\"^a\",\"write\":\"^b\",\"read\":\"^c\"}";
        api.put("permissions/%2f/" + user, body).expect(201);
        api.put("permissions/%2f/" + user, body).expect(204);
        JsonNode one = api.get("permissions/%2f/" + user).expect(200).json();
        assertThat(one.path("write").asText()).isEqualTo("^b");
        assertThat(api.get("users/" + user + "/permissions").json()).hasSize(1);
        assertThat(api.get("vhosts/%2f/permissions").json().findValuesAsText("user"))
                .contains(user);
        api.put("permissions/%2f/" + Api.unique("nobody"), body).expect(400);
        api.put("permissions/%2f/" + user, "{\"configure\":\"[\",\"write\":\"\",\"read\":\"\"}")
                .expect(400);
        api.delete("permissions/%2f/" + user).expect(204);
        api.get("permissions/%2f/" + user).expect(404);
    }

    @Test
    void aBulkDeletionOfUsersFailsUnlessAllExist() {
        String user = user("management");
        api.post("users/bulk-delete", "{\"users\":[\"" + user + "\",\"" + Api.unique("none") + "\"]}")
                .expect(expected(400, 204));
        // RabbitMQ deletes the users that exist.
        api.get("users/" + user).expect(Api.isRabbitMq() ? 404 : 200);
    }

    @Test
    void topicPermissionsAndUserLimitsAreSetAndCleared() {
        String name = user("management");
        String topics = "topic-permissions/%2f/" + name;
        api.put("permissions/%2f/" + name, "{\"configure\":\".*\",\"write\":\".*\",\"read\":\".*\"}")
                .expect(201);
        api.put(topics, "{\"exchange\":\"amq.topic\",\"write\":\"^a\",\"read\":\".*\"}")
                .expect(201);
        assertThat(api.get("users/" + name + "/topic-permissions").expect(200).json())
                .singleElement()
                .satisfies(permission -> {
                    assertThat(permission.path("exchange").asText()).isEqualTo("amq.topic");
                    assertThat(permission.path("write").asText()).isEqualTo("^a");
                });
        Api limited = api.as(name, "secret");
        String message = "{\"properties\":{},\"routing_key\":\"%s\",\"payload\":\"\",\"payload_encoding\":\"string\"}";
        limited.post("exchanges/%2f/amq.topic/publish", message.formatted("a.b"))
                .expect(200);
        assertThat(limited.post("exchanges/%2f/amq.topic/publish", message.formatted("b"))
                        .status())
                .isBetween(400, 401);
        limited.get("topic-permissions").expect(401);
        assertThat(api.get(topics).expect(200).json()).hasSize(1);
        api.delete(topics).expect(204);
        api.get(topics).expect(404);
        limited.post("exchanges/%2f/amq.topic/publish", message.formatted("b")).expect(200);
        assertThat(api.get("users/" + name + "/topic-permissions").json()).isEmpty();

        api.put("user-limits/" + name + "/max-connections", "{\"value\":3}").expect(204);
        assertThat(api.get("user-limits/" + name).expect(200).json())
                .singleElement()
                .satisfies(limit -> assertThat(
                                limit.path("value").path("max-connections").asInt())
                        .isEqualTo(3));
        api.delete("user-limits/" + name + "/max-connections").expect(204);
        assertThat(api.get("user-limits/" + name).json()).isEmpty();
        api.put("user-limits/" + name + "/max-nonsense", "{\"value\":3}").expect(400);
    }
}
