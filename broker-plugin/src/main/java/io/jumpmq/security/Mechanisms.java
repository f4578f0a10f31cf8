package io.jumpmq.security;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How clients may log in.
 *
 * @param offered the one that the server likes best first
 * @param certificateName what of a client's certificate is its user's name, for EXTERNAL
 * @param anonymous who clients are that come by ANONYMOUS; null: there is no such login
 */
public record Mechanisms(
        List<Mechanism> offered,
        CertificateName certificateName,
        @Nullable Credentials anonymous) {
    /** By a password alone. */
    public static final Mechanisms DEFAULT =
            new Mechanisms(List.of(Mechanism.PLAIN, Mechanism.AMQPLAIN), CertificateName.DEFAULT, null);

    public Mechanisms {
        offered = offered.stream().distinct().toList();
    }

    /** Those for a client. */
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
