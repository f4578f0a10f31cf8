package io.jumpmq.transport;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that a private key belongs to a certificate. Java starts a listener without that check, and then fails every handshake. */
final class KeyMatch {
    private static final Pattern PKCS8 = Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END");
    private static final Map<String, String> SIGNATURES =
            Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA");

    private KeyMatch() {}

    /** Whether a signature by the key in this PEM text fails the certificate's check. Other kinds of key pass unchecked. */
    static boolean isMismatch(String keyPem, X509Certificate certificate) {
        String algorithm = certificate.getPublicKey().getAlgorithm();
        Matcher key = PKCS8.matcher(keyPem);
        String scheme = SIGNATURES.get(algorithm);
        if (scheme == null || !key.find()) {
            return false;
        }
        try {
            Signature signature = Signature.getInstance(scheme);
            signature.initSign(KeyFactory.getInstance(algorithm)
                    .generatePrivate(
                            new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(key.group(1)))));
            signature.update(certificate.getSignature());
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            signature.update(certificate.getSignature());
            return !signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return true; // The key is of another algorithm or size.
        }
    }
}
