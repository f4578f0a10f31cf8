package io.jumpmq.app;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.jumpmq.transport.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * A certificate that is generated for one test.
 *
 * @param certificate its PEM file
 * @param key the PEM file of its private key
 */
public record TestCertificate(Path certificate, Path key, X500Principal subject, KeyPair keys) {
    private static final SecureRandom SERIAL_NUMBERS = new SecureRandom();

    /** A self-signed certificate for {@code localhost}, in files with the given name. */
    public static TestCertificate of(Path directory, String name, int daysValid) throws Exception {
        return of(directory, name, Instant.now(), daysValid);
    }

    static TestCertificate of(Path directory, String name, Instant validFrom, int daysValid) throws Exception {
        TestCertificate own = withNewKey(directory, name);
        return own.issue(own, validFrom, daysValid, forHost("localhost"));
    }

    /** A root CA. */
    public static TestCertificate authority(Path directory, String name) throws Exception {
        TestCertificate own = withNewKey(directory, name);
        return own.issue(
                own, Instant.now(), 90, Extension.create(Extension.basicConstraints, true, new BasicConstraints(true)));
    }

    /** The same key, with a certificate for {@code host} that a CA has signed. */
    public TestCertificate signedBy(TestCertificate authority, String host) throws Exception {
        return issue(authority, Instant.now(), 30, forHost(host));
    }

    /** An intermediate CA, or a root if the issuer is null, that expires this many days from now. */
    public static TestCertificate authority(Path directory, String name, @Nullable TestCertificate issuer, int days)
            throws Exception {
        TestCertificate own = withNewKey(directory, name);
        return own.issue(
                issuer == null ? own : issuer,
                Instant.now().minus(Duration.ofDays(2)),
                days + 2,
                Extension.create(Extension.basicConstraints, true, new BasicConstraints(true)));
    }

    /** A valid root with the same subject and key, in another file. */
    TestCertificate renewed(Path file) throws Exception {
        return new TestCertificate(file, key, subject, keys)
                .issue(
                        this,
                        Instant.now(),
                        30,
                        Extension.create(Extension.basicConstraints, true, new BasicConstraints(true)));
    }

    /** Writes several certificates into one file. */
    public static Path bundle(Path file, TestCertificate... all) throws IOException {
        StringBuilder text = new StringBuilder();
        for (TestCertificate one : all) {
            text.append(Files.readString(one.certificate));
        }
        return Files.writeString(file, text);
    }

    private static TestCertificate withNewKey(Path directory, String name) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        KeyPair keys = generator.generateKeyPair();
        Path key = pem(
                directory.resolve(name + ".key"),
                "PRIVATE KEY",
                keys.getPrivate().getEncoded());
        return new TestCertificate(directory.resolve(name + ".crt"), key, new X500Principal("CN=" + name), keys);
    }

    private static Extension forHost(String host) throws IOException {
        return Extension.create(
                Extension.subjectAlternativeName, false, new GeneralNames(new GeneralName(GeneralName.dNSName, host)));
    }

    private TestCertificate issue(TestCertificate issuer, Instant from, int days, Extension extension)
            throws Exception {
        byte[] encoded = new JcaX509v3CertificateBuilder(
                        issuer.subject,
                        new BigInteger(64, SERIAL_NUMBERS),
                        Date.from(from),
                        Date.from(from.plus(Duration.ofDays(days))),
                        subject,
                        keys.getPublic())
                .addExtension(extension)
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(issuer.keys.getPrivate()))
                .getEncoded();
        pem(certificate, "CERTIFICATE", encoded);
        return this;
    }

    /** The TLS settings of a listener that requests no client certificates. */
    public Tls tls() throws IOException {
        return Tls.load(certificate, key, null, false, false);
    }

    /** A client context that trusts this certificate, and those that it has signed. */
    public SSLContext trust() throws Exception {
        return context(null);
    }

    /** A client context that trusts this certificate, and presents the given client certificate. */
    public SSLContext trust(TestCertificate client) throws Exception {
        char[] password = {};
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("it", client.keys.getPrivate(), password, new Certificate[] {client.read()});
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(store, password);
        return context(managers.getKeyManagers());
    }

    private Certificate read() throws Exception {
        try (InputStream in = Files.newInputStream(certificate)) {
            return CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
    }

    private SSLContext context(KeyManager @Nullable [] managers) throws Exception {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        trusted.setCertificateEntry("it", read());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers, trust.getTrustManagers(), null);
        return context;
    }

    private static Path pem(Path file, String what, byte[] encoded) throws IOException {
        String text = Base64.getMimeEncoder(64, "\n".getBytes(US_ASCII)).encodeToString(encoded);
        return Files.writeString(file, "-----BEGIN " + what + "-----\n" + text + "\n-----END " + what + "-----\n");
    }
}
