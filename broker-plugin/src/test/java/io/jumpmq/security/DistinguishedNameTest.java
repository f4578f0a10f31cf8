package io.jumpmq.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;

/**
 * Names must equal the output of {@code rabbitmqctl list_connections peer_cert_subject}, because RabbitMQ installations
 * use them as user names.
 */
class DistinguishedNameTest {
    private static String written(String name) {
        return DistinguishedName.of(new X500Principal(name)).toString();
    }

    @Test
    void theCommonNameComesFirst() {
        assertThat(written("CN=client, OU=Orders, O=Example, L=Bern, ST=BE, C=CH"))
                .isEqualTo("CN=client,OU=Orders,O=Example,L=Bern,ST=BE,C=CH");
        assertThat(written("CN=client, DC=example, DC=com")).isEqualTo("CN=client,DC=example,DC=com");
    }

    @Test
    void specialCharactersAreEscaped() {
        assertThat(written("CN=\"a,b+c\\\"d;<e>\\\\\"")).isEqualTo("CN=a\\,b\\+c\\\"d\\;\\<e\\>\\\\");
        assertThat(written("CN=\"#1 = first #\"")).isEqualTo("CN=\\#1 = first #");
        // The value is given in DER, because Java would strip its spaces.
        assertThat(written("CN=#0c03207820")).isEqualTo("CN=\\ x\\ ");
    }

    @Test
    void nonAsciiCharactersAreWrittenAsEscapedBytes() {
        assertThat(written("CN=J\u00f6rg~")).isEqualTo("CN=J\\C3\\B6rg\\7E");
    }

    /** The values are a TeletexString, a BMPString and a UniversalString. */
    @Test
    void olderStringTypesGiveTheSameName() {
        assertThat(List.of("CN=#1401f6", "CN=#1e0200f6", "CN=#1c04000000f6"))
                .map(DistinguishedNameTest::written)
                .containsOnly("CN=\\C3\\B6");
    }

    @Test
    void anInvalidUtf8StringStillGivesAName() {
        assertThat(written("CN=#0c0261ff")).isEqualTo("CN=a\\EF\\BF\\BD");
    }

    @Test
    void attributesHaveRabbitMqsNamesOrTheirNumbers() {
        Map<String, String> numbers = Map.of("MAIL", "1.2.840.113549.1.9.1", "ID", "2.5.4.97");
        assertThat(DistinguishedName.of(new X500Principal("MAIL=a@b, ID=VAT, UID=u + CN=c", numbers)))
                .hasToString("EMAILADDRESS=a@b,2.5.4.97=VAT,CN=c+UID=u");
    }

    @Test
    void severalCommonNamesAreJoined() {
        assertThat(DistinguishedName.of(new X500Principal("CN=a, O=x, CN=b")).commonName())
                .isEqualTo("b,a");
        assertThat(DistinguishedName.of(new X500Principal("O=x")).commonName()).isNull();
    }
}
