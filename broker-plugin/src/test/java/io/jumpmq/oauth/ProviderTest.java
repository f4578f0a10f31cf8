package io.jumpmq.oauth;

import static org.assertj.core.api.Assertions.assertThatNoException;

import io.jumpmq.transport.Openssl;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The build runs this test also against the server's jar, which has only a part of Bouncy Castle. */
class ProviderTest {
    @Test
    void aSigningKeyMayBeGivenAsACertificate(@TempDir Path folder) throws Exception {
        Openssl openssl = new Openssl(folder);
        openssl.selfSigned("issuer");
        Map<String, String> keys = Map.of("default", openssl.file("issuer.crt").toString());

        assertThatNoException().isThrownBy(() -> new Provider(null, List.of(), "default", keys, null));
    }
}
