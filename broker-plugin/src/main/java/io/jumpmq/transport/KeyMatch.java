package io.jumpmq.transport;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.Map;

/**
 * Checks that a private key belongs to a certificate. Java starts a listener without that check, and then fails every
 * handshake.
 */
final class KeyMatch {
    private static final Map<String, String> SIGNATURES =
            Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA");

    private KeyMatch() {}

    /** Whether the certificate fails to verify a test signature by the key. Unknown key types pass unchecked. */
    static boolean isMismatch(PrivateKey key, X509Certificate certificate) throws GeneralSecurityException {
        String scheme = SIGNATURES.get(certificate.getPublicKey().getAlgorithm());
        if (scheme == null) {
            return false;
        }
        Signature signature = Signature.getInstance(scheme);
        signature.initSign(key);
        signature.update(certificate.getSignature());
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        signature.update(certificate.getSignature());
        return !signature.verify(signed);
    }
}
