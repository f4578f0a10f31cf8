package io.jumpmq.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.jumpmq.text.TextException;
import io.jumpmq.text.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The text of a PEM file. Text between its blocks is ignored. Every error names the file. */
record PemFile(Path path, String text) {
    private static final Pattern CERTIFICATE =
            Pattern.compile("-----BEGIN (?:X509 )?CERTIFICATE-----[^-]+-----END (?:X509 )?CERTIFICATE-----");
    private static final Pattern CERTIFICATE_START = Pattern.compile("(?m)^-----BEGIN (?:X509 )?CERTIFICATE-----");
    private static final Pattern PRIVATE_KEY =
            Pattern.compile("(?s)-----BEGIN (?<kind>(?:RSA |EC |DSA |ENCRYPTED )?)PRIVATE KEY-----(?<body>.+?)"
                    + "-----END \\k<kind>PRIVATE KEY-----");

    /** Reads a file. Bytes that are not UTF-8 are allowed in the comments around the blocks. */
    static PemFile read(Path path) throws FileSystemException {
        try {
            return new PemFile(
                    path,
                    TextFile.read(path).lines().stream()
                            .map(line -> line.text().strip())
                            .collect(Collectors.joining("\n")));
        } catch (TextException e) {
            throw unusable(path, String.valueOf(e.getMessage()), e);
        } catch (NoSuchFileException e) {
            throw unusable(path, "no such file", e);
        } catch (IOException e) {
            throw unusable(path, "the file is not readable: check its permissions", e);
        }
    }

    static FileSystemException unusable(Path path, String why, @Nullable Throwable cause) {
        FileSystemException exception = new FileSystemException(path.toString(), null, why);
        exception.initCause(cause);
        return exception;
    }

    /** The certificates in file order; there is at least one. */
    List<X509Certificate> certificates() throws FileSystemException {
        List<X509Certificate> certificates = new ArrayList<>();
        Matcher block = CERTIFICATE.matcher(text);
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            while (block.find()) {
                certificates.add((X509Certificate) factory.generateCertificate(
                        new ByteArrayInputStream(block.group().getBytes(US_ASCII))));
            }
        } catch (CertificateException e) {
            throw unusable(path, "cannot parse a certificate in the file: " + e.getMessage(), e);
        }
        if (certificates.isEmpty()) {
            throw unusable(path, "the file contains no PEM certificate", null);
        }
        if (CERTIFICATE_START.matcher(text).results().count() > certificates.size()) {
            throw unusable(path, "a certificate in the file is truncated", null);
        }
        return List.copyOf(certificates);
    }

    /** The file's first private key, which must belong to the first certificate of the chain. */
    PrivateKey privateKey(String password, Tls.Chain chain) throws FileSystemException {
        X509Certificate certificate = chain.certificates().get(0);
        String mismatch = "the private key does not match the first certificate in " + chain.file();
        try {
            PrivateKey key = KeyFactory.getInstance(certificate.getPublicKey().getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(pkcs8(password)));
            if (KeyMatch.isMismatch(key, certificate)) {
                throw unusable(path, mismatch, null);
            }
            return key;
        } catch (GeneralSecurityException e) {
            throw unusable(path, mismatch, e); // The key has another algorithm or size.
        }
    }

    private byte[] pkcs8(String password) throws FileSystemException {
        Matcher block = PRIVATE_KEY.matcher(text);
        if (!block.find()) {
            throw unusable(path, "the file contains no PEM private key", null);
        }
        try {
            return block.group("kind").isEmpty()
                    ? Base64.getMimeDecoder().decode(block.group("body"))
                    : KeyFormats.toPkcs8(block.group(), password);
        } catch (IllegalArgumentException | IOException e) {
            throw unusable(path, "cannot read the private key: " + e.getMessage(), e);
        } catch (NoClassDefFoundError e) {
            throw unusable(path, "this key format needs org.bouncycastle:bcpkix-jdk18on on the class path", e);
        }
    }

    /** Omits the file's text, which may be a private key. */
    @Override
    public String toString() {
        return path.toString();
    }
}
