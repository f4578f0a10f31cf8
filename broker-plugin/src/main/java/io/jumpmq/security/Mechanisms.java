package io.jumpmq.security;

import io.jumpmq.value.PublicApi;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The SASL settings.
 *
 * @param offered the mechanisms, in the server's order of preference
 * @param certificateName the part of a client certificate that EXTERNAL uses as the user name
 * @param anonymous the credentials with which ANONYMOUS clients log in; null if anonymous login is disabled
 */
@PublicApi
public record Mechanisms(
        List<Mechanism> offered,
        CertificateName certificateName,
        @Nullable Credentials anonymous) {
    /** The default settings, which offer only the password mechanisms. */
    public static final Mechanisms DEFAULT =
            new Mechanisms(List.of(Mechanism.PLAIN, Mechanism.AMQPLAIN), CertificateName.DEFAULT, null);

    public Mechanisms {
        offered = offered.stream().distinct().toList();
    }

    /** The mechanisms that are offered to this client. */
    List<Mechanism> offeredTo(Peer peer) {
        List<Mechanism> usable = new ArrayList<>(offered);
        // With TLS, EXTERNAL is offered even without a certificate, so that a refusal can say why.
        if (!peer.isSecured()) {
            usable.remove(Mechanism.EXTERNAL);
        }
        if (anonymous == null) {
            usable.remove(Mechanism.ANONYMOUS);
        }
        return usable;
    }
}
