package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.Json;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Only parses definitions; nothing here connects to their addresses. */
class ShovelSettingsTest {
    private static ShovelSettings settings(String keys) {
        Map<String, Object> all = new HashMap<>(Map.of("src-uri", "amqp://", "dest-uri", "amqp://", "src-queue", "q"));
        all.putAll(new Fields(Json.node("{" + keys.replace('`', '"') + "}"))
                .table()
                .toMap());
        return ShovelSettings.of(FieldTable.of(all));
    }

    private static ShovelUri uri(String text) {
        return settings("`src-uri`: `" + text + "`").uris().get(0);
    }

    @Test
    void omittedAndNullKeysHaveRabbitMqsDefaults() {
        ShovelSettings settings = settings("`ack-mode`: null, `src-address`: null, `dest-queue-args`: []");
        assertThat(settings.ackMode()).isEqualTo(ShovelSettings.AckMode.ON_CONFIRM);
        assertThat(settings.reconnectDelaySeconds()).isEqualTo(5);
        assertThat(settings.source().prefetch()).isEqualTo(1000);
        assertThat(settings.source().deleteAfterCount()).isEmpty();
        assertThat(settings.source().deletesAfterQueueLength()).isFalse();
        assertThat(settings.uris()).allMatch(uri -> uri.isLocal() && uri.vhost().equals("/"));
    }

    @ParameterizedTest
    @CsvSource({"0, 0, 65535", "0.5, 1, 1", "5.0, 5, 5", "100000, 86400, 65535", "1e30, 86400, 65535"})
    void aDelayAndAPrefetchAreRoundedUpAndCapped(String number, int delaySeconds, int prefetch) {
        ShovelSettings settings = settings("`reconnect-delay`: " + number + ", `src-prefetch-count`: " + number);
        assertThat(settings.reconnectDelaySeconds()).isEqualTo(delaySeconds);
        assertThat(settings.source().prefetch()).isEqualTo(prefetch);
    }

    @Test
    void theOddValuesThatRabbitMqAcceptsAreAccepted() {
        assertThat(settings("`reconnect-delay`: -1").reconnectDelaySeconds()).isZero();
        assertThat(settings("`internal`: true, `internal_owner`: {`name`: `q`}"))
                .isEqualTo(settings(""));
        assertThat(uri("amqp://h/v?heartbeat=5#x").options()).containsEntry("heartbeat", "5");
        assertThat(uri("amqp://@").user()).isNull();
        assertThat(settings("`src-uri`: [" + "`amqp://`, ".repeat(255) + "`amqp://`]")
                        .uris())
                .hasSize(256 + 1);
        assertThatThrownBy(() -> settings("`src-uri`: [" + "`amqp://`, ".repeat(256) + "`amqp://`]"))
                .hasMessageContaining("1 to 256 URIs");
    }

    @Test
    void oldNamesMeanTheSameAsCurrentOnes() {
        String keys = "`SRCprefetch-count`: 7, `SRCdelete-after`: 3, `DESTadd-forward-headers`: true,"
                + " `DESTadd-timestamp-header`: true, `DESTpublish-properties`: {`delivery_mode`: 2, `app_id`: `a`}";
        ShovelSettings old = settings(keys.replace("SRC", "").replace("DEST", ""));
        assertThat(old).isEqualTo(settings(keys.replace("SRC", "src-").replace("DEST", "dest-")));
        assertThat(old.source().prefetch()).isEqualTo(7);
        assertThat(old.source().deleteAfterCount()).hasValue(3);
        assertThat(old.target().addsForwardHeaders()).isTrue();
        assertThat(old.target().addsTimestampHeader()).isTrue();
        assertThat(old.target().properties().deliveryMode()).isEqualTo(2);
        assertThat(old.target().properties().appId()).isEqualTo("a");
    }

    @Test
    void aUriIsDecodedAndShownWithoutItsSecrets() {
        String text = "amqps://b%C3%B6b:se+cr%40et@[::1]/a%2Fb?heartbeat=7&certfile=/c.pem&keyfile=/secret.pem";
        ShovelUri uri = uri(text);
        assertThat(uri.user()).isEqualTo("böb");
        assertThat(uri.password()).isEqualTo("se+cr@et");
        assertThat(uri.host()).isEqualTo("::1");
        assertThat(uri.port()).isEqualTo(5671);
        assertThat(uri.vhost()).isEqualTo("a/b");
        assertThat(uri.options()).containsEntry("heartbeat", "7");
        assertThat(uri.namesFiles()).isTrue();
        assertThat(settings("`src-uri`: `" + text + "`").toString())
                .contains("amqps://[::1]/a%2Fb")
                .doesNotContain("se+cr", "secret");
    }

    @Test
    void theLocalProtocolMeansThisBrokerWhateverTheHost() {
        assertThat(uri("amqp://my_host.invalid:1/v").isLocal()).isFalse();
        assertThat(settings("`src-protocol`: `local`, `src-uri`: `amqp://my_host.invalid:1/v`")
                        .uris())
                .allMatch(ShovelUri::isLocal);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        `src-queue`: null                                  | Must specify 'src-exchange' or 'src-queue'
        `src-exchange`: `e`                                | Cannot specify 'src-exchange' and 'src-queue'
        `dest-exchange`: `e`, `dest-queue`: `q`            | Cannot specify 'dest-exchange' and 'dest-queue'
        `ack-mode`: `no-ack`, `src-delete-after`: 1        | Cannot specify 'no-ack'
        `src-queue`: `q`, `dest-queue`: `q`                | are the same queue
        `ack-mode`: `sometimes`                            | ack-mode must be
        `dest-uri`: null                                   | dest-uri" not found
        `dest-uri`: []                                     | dest-uri must be a URI
        `dest-uri`: [`amqp://`, 1]                         | dest-uri must be a URI
        `dest-protocol`: `amqp10`                          | AMQP 1.0 shovels are not supported
        `dest-protocol`: `mqtt`                            | must be amqp091 or local
        `dest-qeue`: `q`                                   | dest-qeue' is not a supported shovel key
        `dest-publish-properties`: {`headers`: {}}         | headers' is not a supported publish property
        `dest-publish-properties`: {`expiration`: `soon`}  | expiration must be
        `src-delete-after`: -1                             | src-delete-after must be
        `src-prefetch-count`: `10`                         | src-prefetch-count must be a number
        `src-prefetch-count`: -1                           | src-prefetch-count must be a number
        `reconnect-delay`: `5`                             | reconnect-delay must be a number
        `internal`: 1                                      | internal must be true or false
        `src-uri`: `amqp://u:12#secret@h`                  | is not a URI
        `src-predeclared`: `yes`                           | true or false
        `src-queue-args`: 1                                | must be an object
        `src-uri`: `http://u:secret@h`                     | is not a URI
        `src-uri`: `amqp://u:12/secret@h`                  | is not a URI
        `src-uri`: `amqp://u:12?secret@h`                  | is not a URI
        `src-uri`: `amqp://u:secret%@h`                    | write it as %25
        `src-uri`: `amqp://u:secret@h:70000`               | port from 1 to 65535
        `src-uri`: `amqps://`                              | needs a host
        `src-uri`: `amqp://h?heartbeat=secret`             | invalid value for the query parameter heartbeat
        """)
    void aBadDefinitionIsRefusedWithoutQuotingSecrets(String keys, String reason) {
        assertThatThrownBy(() -> settings(keys))
                .isInstanceOf(AmqpException.class)
                .hasMessageContainingAll("Validation failed", reason)
                .hasMessageNotContaining("secret");
    }

    @Test
    void aDefinitionHasASizeLimit() {
        assertThatThrownBy(() -> settings("`src-queue-args`: {`a`: `" + "x".repeat(1 << 16) + "`}"))
                .hasMessageContaining("larger than 65536 bytes");
    }
}
