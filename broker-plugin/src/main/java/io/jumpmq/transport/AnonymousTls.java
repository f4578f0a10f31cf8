package io.jumpmq.transport;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERUTCTime;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.V1TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/**
 * TLS that encrypts a connection, but identifies neither end. The server shows a certificate whose key exists only in
 * this process, and the client accepts any certificate. The protocol inside must therefore prove that both ends see the
 * same certificate, as the handshake of a cluster link does.
 */
public record AnonymousTls(SslContext server, SslContext client) {
    private static final String VERSION = "TLSv1.3";

    private static final class Shared {
        static final AnonymousTls INSTANCE = create();
    }

    /** The contexts of this process. The first call creates them, which takes a fraction of a second. */
    public static AnonymousTls shared() {
        return Shared.INSTANCE;
    }

    private static AnonymousTls create() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            KeyPair keys = generator.generateKeyPair();
            X509Certificate certificate = selfSigned(keys);
            return new AnonymousTls(
                    SslContextBuilder.forServer(keys.getPrivate(), certificate)
                            .protocols(VERSION)
                            .trustManager(certificate) // Unused, but Netty would otherwise copy all of Java's CAs.
                            .build(),
                    SslContextBuilder.forClient()
                            .protocols(VERSION)
                            .trustManager(InsecureTrustManagerFactory.INSTANCE)
                            .endpointIdentificationAlgorithm(null)
                            .build());
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("this Java runtime cannot encrypt the links between nodes", e);
        }
    }

    /** No node checks the name or the dates of this certificate, but its format requires them. */
    private static X509Certificate selfSigned(KeyPair keys) throws GeneralSecurityException, IOException {
        AlgorithmIdentifier algorithm = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);
        X500Name name = new X500Name("CN=jumpmq");
        V1TBSCertificateGenerator fields = new V1TBSCertificateGenerator();
        fields.setSerialNumber(new ASN1Integer(1));
        fields.setSignature(algorithm);
        fields.setIssuer(name);
        fields.setSubject(name);
        fields.setStartDate(new DERUTCTime("000101000000Z"));
        fields.setEndDate(new DERUTCTime("491231235959Z"));
        fields.setSubjectPublicKeyInfo(
                SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded()));
        TBSCertificate content = fields.generateTBSCertificate();

        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(keys.getPrivate());
        signature.update(content.getEncoded());
        DERSequence signed =
                new DERSequence(new ASN1Encodable[] {content, algorithm, new DERBitString(signature.sign())});
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(signed.getEncoded()));
    }
}
