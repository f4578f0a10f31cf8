package io.jumpmq.broker.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Only parses URIs; nothing here connects to their addresses. */
class ShovelUriTest {
    private static ShovelUri uri(String text) {
        return ShovelUri.parse("src-uri", text, false);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "amqp://h?connect_timeout=60000",
                "amqp://h?heartbeat",
                "amqp://h?&heartbeat=5&",
                "amqp://h?heartbeat=65535",
                "amqp://h?anything=100%",
                "amqp://h?verify=verify_peer&cacertfile=/ca.pem",
                "amqp://h?auth_mechanism=amqplain",
                "amqp://h?auth_mechanism=amqp_auth_mechanisms:plain",
                "amqp://?heartbeat=never",
                "AMQPS://h",
                "amqps://h?depth=2",
                "amqps://h?customize_hostname_check=https",
                "amqps://h?fail_if_no_peer_cert=true",
                "amqps://h:1?certfile=/c.pem&password=p@ss",
                "amqps://h?keyfile=/k.pem"
            })
    void whatRabbitMqAcceptsIsAcceptedOnceAllNodesKnowIt(String text) {
        assertThat(uri(text).needsVersion7()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "amqp://",
                "amqp://h?",
                "amqp://?heartbeat=5",
                "amqp://h?server_name_indication=a&auth_mechanism=PLAIN&auth_mechanism=external",
                "amqps://h:1?heartbeat=%35&connection_timeout=1&channel_max=1&frame_max=0&verify=verify_none",
                "amqps://h:1?server_name_indication=a_b&cacertfile=/a@b&certfile=c&keyfile=k"
            })
    void whatEarlierNodesAcceptNeedsNoUpgrade(String text) {
        assertThat(uri(text).needsVersion7()).isFalse();
    }

    @Test
    void loginMechanismsKeepTheirOrder() {
        assertThat(uri("amqp://h").mechanisms()).containsExactly("plain", "amqplain");
        assertThat(uri("amqp://h?auth_mechanism=EXTERNAL&auth_mechanism=amqp_auth_mechanisms:crdemo")
                        .mechanisms())
                .containsExactly("external", "crdemo");
    }

    @Test
    void ignoredParametersAreNamedUnlessTheyMayBePartOfAPassword() {
        ShovelUri uri = uri("amqp://h?connect_timeout=1&cacertfile=/ca.pem&password=se&cret&Se3=cret");
        assertThat(uri.ignored()).containsExactly("connect_timeout", "cacertfile", "password");
        assertThat(uri.options()).isEmpty();
        assertThat(uri.namesFiles()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        amqps://h?depth=secret                    | invalid value for the query parameter depth
        amqps://h?verify=secret                   | invalid value for the query parameter verify
        amqps://h?customize_hostname_check=secret | invalid value for the query parameter customize_hostname_check
        amqp://h?auth_mechanism=secret            | invalid value for the query parameter auth_mechanism
        amqp://h?username=secret                  | cannot have the query parameter username
        amqp://secret:12?a=secret@h               | is not a URI
        """)
    void anErrorNamesTheParameterButNoValue(String text, String reason) {
        assertThatThrownBy(() -> uri(text)).hasMessageContaining(reason).hasMessageNotContaining("secret");
    }
}
